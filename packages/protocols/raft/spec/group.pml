/*
 * A Raft group whose folders are emptied, restored, adopted and recovered by force, and whose voters change. See README.md.
 *
 * Each `inline` that begins with `when` is a step of the protocol. The search takes the steps in every order. The replay takes
 * those that the real code took, and fails if a `when` is false. Each NO_... switch takes one rule out.
 */
#include "steps.pml"

#ifdef REPLAY
#define NODES    4
#define ENTRIES  200
#define CHARTERS 60
#define WIDE     int
#else
#define WIDE     byte
#endif

/* ---- Marks ---- */

/* A node's folders have the marks 1, 2, ... A list of voters is a number with five bits for each node: its mark, or 0. */
#define MARK(list, n)      ((list) >> 5 * (n) & 31)
#define LISTING(n, mark)   ((mark) << 5 * (n))
#define UNHEARD            31  /* the mark of a voter for which no folder counts */
/* The set of the nodes m for which P(m, a, b) holds. */
#define THOSE(P, a, b)     (P(0, a, b) | P(1, a, b) << 1 | P(2, a, b) << 2 | P(3, a, b) << 3)
#define IS_VOTER(m, list, unused) (MARK(list, m) != 0)
#define IDS(list)          THOSE(IS_VOTER, list, 0)
#define ONES(ids)          (IN(0, ids) | IN(1, ids) << 5 | IN(2, ids) << 10 | IN(3, ids) << 15)  /* lists the first folders */

/* ---- State ---- */

#define FOLLOWER  0
#define CANDIDATE 1
#define ELECTED   2  /* a leader that has not committed an entry yet */
#define LEADER    3

/* A charter begins a history, and its number is the history's id. */
byte charters;
int marksOf[CHARTERS + 1];
byte founders[CHARTERS + 1];                        /* the nodes that it lists */
byte promisers[CHARTERS + 1];                       /* who has promised it, even if that folder is lost */
byte baseOf[CHARTERS + 1];                          /* the log that an adoption continues; 0 for a founding */
byte authorOf[CHARTERS + 1];                        /* the node that has that log, and completes the adoption */
bool isLed[CHARTERS + 1];

/* All entries that ever existed form a tree, and a log is the number of its last entry. The empty log is 0. */
#define WORDS (ENTRIES / 8 + 1)
byte entries;
byte path[(ENTRIES + 1) * WORDS];                   /* the set of the entry and those before it */
WIDE termOf[ENTRIES + 1];
WIDE recoveryOf[ENTRIES + 1];                       /* the term of the last recovery up to the entry */
WIDE committedIn[ENTRIES + 1];                      /* the term in which its own history first committed it, or 0 */
byte indexOf[ENTRIES + 1], historyOf[ENTRIES + 1];
byte configOf[ENTRIES + 1];                         /* the last configuration up to the entry; 0 for the charter */
int voters[ENTRIES + 1], outgoing[ENTRIES + 1];     /* of that configuration; `outgoing` is 0 unless it is joint */
byte voterIds[ENTRIES + 1], outgoingIds[ENTRIES + 1];
byte everVoted[ENTRIES + 1];                        /* the voters of all configurations up to the entry */
WIDE acks[(ENTRIES + 1) * 4];                       /* for each node, the set of its folders that have acknowledged it */

WIDE term[NODES], highestTerm, latestRecovery;
byte mark[NODES], role[NODES], last[NODES], history[NODES], charter[NODES];
byte first[NODES];                                  /* the voters in the node's options; empty for a node that joins */
byte votes[NODES], outgoingVotes[NODES];            /* the listed folders that have voted for this candidate */
byte agreed[NODES];                                 /* the peers that may have agreed to the node's latest question */
bool hasVoted[NODES], isPromised[NODES], isOpen[NODES], isAdopted[NODES];
bool askedLast[NODES];                              /* that question began after all voters had promised */
bool wasListed[NODES];                              /* a configuration in its log has listed this folder */
bool isBound[NODES];                                /* it knows of a commit, and keeps to its history */

/* The history that has committed, unless it is lost or the operator has ended it. */
byte current;
byte adoptedAt;                                     /* adopted hosts refuse the leaders of the entries up to here */

hidden byte x, k, oneLeaderPerTerm, leaderHasCommittedEntries, committedEntriesStay, oneHistory, termsKeepGrowing;
hidden int list, oldList;

#define HOLDS(log, e) ((e) == 0 || (path[(log) * WORDS + (e) / 8] >> ((e) % 8) & 1))
#define COMMITTED(e)  ((e) == 0 || committedIn[e] != 0)
#define AS_FAR(a, b)  (termOf[a] > termOf[b] || (termOf[a] == termOf[b] && indexOf[a] >= indexOf[b]))
/* The promises are about the entries of one history. A recovery ends those of the group before it. */
#define CURRENT(e)    (recoveryOf[e] == latestRecovery)
#define OF(e, h)      (historyOf[e] == (h) && CURRENT(e))
#define OWED(e, h, t) (committedIn[e] != 0 && committedIn[e] <= (t) && OF(e, h))  /* a leader of term t must have it */

/* Before the first entry, an open charter is the configuration, unless it is that of an adoption. */
#define FOUNDS(n)     (last[n] == 0 && isOpen[n] && baseOf[charter[n]] == 0)
#define VOTERS(n)     (FOUNDS(n) -> marksOf[charter[n]] : voters[last[n]])
#define VOTER_IDS(n)  (FOUNDS(n) -> founders[charter[n]] : voterIds[last[n]])

/* ---- Rule 1: a voter is a folder ---- */

#define COUNTS(list, n) (MARK(list, n) == mark[n] || (NO_MARKS && MARK(list, n) != 0))
#define ACKED(m, list, e) (MARK(list, m) != UNHEARD && \
                           (acks[(e) * 4 + m] >> MARK(list, m) & 1 || (NO_MARKS && acks[(e) * 4 + m] != 0)))

/* Whether n is of the same history as a candidate or leader with this log, or has promised the adoption that began it. */
#define BELONGS(n, log) (last[n] == 0 || history[n] == historyOf[log] || (isPromised[n] && charter[n] == historyOf[log]))
#define IS_AFTER_RECOVERY(n, log) (NO_RECOVERY_MARK || recoveryOf[log] >= recoveryOf[last[n]])

inline enter(n, t) {
  if :: t > term[n] -> term[n] = t; hasVoted[n] = false :: else fi;
  if :: t > highestTerm -> highestTerm = t :: else fi;
  role[n] = FOLLOWER; votes[n] = 0; outgoingVotes[n] = 0
}

/* A leader can use an acknowledgement at any later time. */
inline hold(n, log) {
  last[n] = log;
  for (x : 1 .. entries) {
    if :: HOLDS(log, x) && termOf[x] == term[n] && !COMMITTED(x) -> acks[x * 4 + n] = acks[x * 4 + n] | 1 << mark[n] :: else fi;
    wasListed[n] = wasListed[n] || (HOLDS(log, x) && (COUNTS(voters[x], n) || COUNTS(outgoing[x], n)))
  }
}

/* Appends an entry that has this configuration. */
inline extend(n, wanted, old, isChange) {
  entries++;
  voters[entries] = wanted; outgoing[entries] = old;
  voterIds[entries] = IDS(voters[entries]); outgoingIds[entries] = IDS(outgoing[entries]);
  for (x : 0 .. WORDS - 1) { path[entries * WORDS + x] = path[last[n] * WORDS + x] };
  path[entries * WORDS + entries / 8] = path[entries * WORDS + entries / 8] | 1 << (entries % 8);
  termOf[entries] = term[n]; indexOf[entries] = indexOf[last[n]] + 1; historyOf[entries] = history[n];
  recoveryOf[entries] = recoveryOf[last[n]]; everVoted[entries] = everVoted[last[n]] | voterIds[entries];
  configOf[entries] = (isChange -> entries : configOf[last[n]]);
  hold(n, entries)
}

inline countVote(n, c) {
  votes[c] = votes[c] | COUNTS(VOTERS(c), n) << n;
  outgoingVotes[c] = outgoingVotes[c] | COUNTS(outgoing[last[c]], n) << n
}

/* The node hears of a later term, steps down, or restarts. Everything but the role is durable. */
inline stepDown(n, t) { when(t >= term[n]); enter(n, t) }

inline campaign(n, t) {
  when(t > term[n] && (last[n] == 0 -> COUNTS(VOTERS(n), n) : wasListed[n]));
  enter(n, t); role[n] = CANDIDATE; hasVoted[n] = true; countVote(n, n)
}

/* n votes for the folder `itsMark` of c, which asked in term t with this log. Every folder votes, listed or not. */
inline vote(n, c, itsMark, t, log) {
  when((t > term[n] || (t == term[n] && t > 0 && !hasVoted[n])) && AS_FAR(log, last[n]) &&
       (BELONGS(n, log) || !isBound[n]) && IS_AFTER_RECOVERY(n, log));
  enter(n, t); hasVoted[n] = true;
  if :: role[c] == CANDIDATE && term[c] == t && mark[c] == itsMark -> countVote(n, c) :: else fi
}

inline win(n) {
  when(role[n] == CANDIDATE && MAJORITY(votes[n], VOTER_IDS(n)) &&
       (outgoing[last[n]] == 0 || MAJORITY(outgoingVotes[n], outgoingIds[last[n]])));
  if :: last[n] == 0 -> history[n] = charter[n] :: else fi;
  for (x : 1 .. entries) {
    promise(oneLeaderPerTerm, !CURRENT(last[n]) || !OF(x, history[n]) || termOf[x] != term[n]);
    promise(leaderHasCommittedEntries, !CURRENT(last[n]) || !OWED(x, history[n], term[n]) || HOLDS(last[n], x))
  };
  enter(n, term[n]); isLed[history[n]] = true;
  if :: entries < ENTRIES -> role[n] = ELECTED; list = VOTERS(n); extend(n, list, outgoing[last[n]], false) :: else fi
}

inline append(n) {
  when(role[n] >= ELECTED && entries < ENTRIES);
  extend(n, voters[last[n]], outgoing[last[n]], false)
}

/* n takes the log up to e from the leader that has appended the entry `log`, and that may have failed since. */
inline follow(n, log, e) {
  when(log > adoptedAt && log <= entries && HOLDS(log, e) && !HOLDS(last[n], e) && termOf[log] >= term[n] &&
       BELONGS(n, log) && IS_AFTER_RECOVERY(n, log));
  for (x : 1 .. entries) {
    promise(committedEntriesStay, !OWED(x, historyOf[log], termOf[log]) || !HOLDS(last[n], x) || HOLDS(e, x))
  };
  isAdopted[n] = isAdopted[n] && history[n] == historyOf[log];
  history[n] = historyOf[log]; isBound[n] = isBound[n] || baseOf[history[n]] != 0;
  enter(n, termOf[log]); hold(n, e)
}

/* A leader that has committed its own removal steps down. */
inline commit(n, e) {
  when(role[n] >= ELECTED && HOLDS(last[n], e) && termOf[e] == term[n] && !COMMITTED(e) &&
       MAJORITY(THOSE(ACKED, voters[last[n]], e), voterIds[last[n]]) &&
       (outgoing[last[n]] == 0 || MAJORITY(THOSE(ACKED, outgoing[last[n]], e), outgoingIds[last[n]])));
  if :: CURRENT(e) -> promise(oneHistory, current == 0 || current == history[n]); current = history[n] :: else fi;
  for (x : 1 .. entries) {
    promise(oneHistory, !CURRENT(e) || !OWED(x, history[n], highestTerm) || HOLDS(e, x) || HOLDS(x, e));
    if
    :: HOLDS(e, x) && !COMMITTED(x) && historyOf[x] == history[n] && recoveryOf[x] == recoveryOf[e] ->
       committedIn[x] = term[n];
       for (k : 0 .. 3) { acks[x * 4 + k] = 0 }
    :: else
    fi
  };
  isBound[n] = true;
  role[n] = (HOLDS(e, configOf[last[n]]) && !IN(n, voterIds[last[n]] | outgoingIds[last[n]]) -> FOLLOWER : LEADER)
}

/* The node learns of a commit. */
inline bind(n) { when(last[n] != 0); isBound[n] = true }

/* ---- Rule 2: an empty folder or a copy draws a new mark ---- */

/* How many voters a change adds or removes. Another mark is another voter. */
#define DIFFERS(m, a, b) (MARK(a, m) != MARK(b, m))
#define ADDS(m, a, b)    (DIFFERS(m, a, b) && MARK(b, m) != 0)
#define DISTANCE(a, b)   (COUNT(THOSE(ADDS, a, b)) + COUNT(THOSE(ADDS, b, a)))

/* One voter at a time, or through a joint configuration. So the renewal of a mark takes a joint one. */
inline change(n, wanted, old) {
  when(role[n] == LEADER && COMMITTED(configOf[last[n]]) && wanted != 0 && entries < ENTRIES &&
       (outgoing[last[n]] != 0 -> wanted == voters[last[n]] && old == 0 :
        (old == 0 -> DISTANCE(wanted, voters[last[n]]) <= 1 + NO_JOINT_RENEWAL : old == voters[last[n]])));
  extend(n, wanted, old, true)
}

/* A copy of a group that never had another voter. */
#define ADOPTS_ITSELF(n)   (everVoted[last[n]] == ONLY(n) && !wasListed[n])
#define KEEPS(m, h)        (last[m] != 0 && history[m] == h && !ADOPTS_ITSELF(m))

inline emptyLog(n) {
  last[n] = 0; history[n] = 0; wasListed[n] = false; isBound[n] = false;
  for (x : 0 .. NODES - 1) { agreed[x] = agreed[x] | (agreed[x] != 0) << n }
}

inline holdCharter(n, c, promised, opened) {
  if :: last[n] == 0 && !(c == charter[n] && opened) -> enter(n, term[n]) :: else fi;
  isOpen[n] = opened; isPromised[n] = promised; charter[n] = c; askedLast[n] = false;
  if :: c != 0 -> agreed[n] = 0 :: else fi;
  promisers[c] = (promisers[c] | isPromised[n] << n) & founders[c]
}

/* Once no folder has the group any more, nothing tells a start from the first one. */
inline newFolder(n, log, h, t) {
  if :: log == 0 -> emptyLog(n) :: else fi;
  holdCharter(n, 0, false, false); agreed[n] = 0;
  mark[n] = mark[n] + (!NO_NEW_MARK || mark[n] == 0);
  term[n] = t; history[n] = h; hasVoted[n] = false; wasListed[n] = false; isBound[n] = false; isAdopted[n] = false;
  enter(n, t); hold(n, log);
  if :: !SOME(KEEPS, current) -> current = 0 :: else fi
}

/* The node starts on an empty folder, with these voters in its options. */
inline wipe(n, ids) { when(true); newFolder(n, 0, 0, 0); first[n] = ids }

/* A running folder may give up its mark at any time, as when it finds that it has lost entries. */
inline drawMark(n) { when(true); mark[n]++; wasListed[n] = false; enter(n, term[n]); hold(n, last[n]) }

/* The copy has any earlier log and term. */
inline restore(n, log, h, t) { when(log <= entries && termOf[log] <= t); newFolder(n, log, h, t) }

/* ---- Rule 3: a history begins unanimously ---- */

#define HAS_PROMISED(n)  (isPromised[n] && (last[n] == 0 || charter[n] != history[n]))
#define ALL_PROMISED(c)  (NO_UNANIMITY -> MAJORITY(promisers[c], founders[c]) : promisers[c] == founders[c])
#define AGREES(m, n, unused) (m < NODES && !IN(n, everVoted[last[m % NODES]]))
/* The operator's adoption asks no peers. */
#define NEEDS_NO_PEERS(n, ids) (NO_PEERS || isAdopted[n] || (ids) == ALL)
#define PEERS_AGREE(n, ids)    (NEEDS_NO_PEERS(n, ids) || (agreed[n] | (ids)) == ALL)

/* Founders that have heard the same marks draft the same charter. */
inline findCharter(n, marks) {
  k = charters + 1;
  for (x : 1 .. charters) { k = (marksOf[x] == marks && baseOf[x] == 0 && last[n] == 0 -> x : k) };
  if
  :: k > charters ->
     charters = k; marksOf[k] = marks; founders[k] = IDS(marksOf[k]); baseOf[k] = last[n]; authorOf[k] = (last[n] != 0 -> n : 0)
  :: else
  fi
}

/* A peer agrees if it is without the group at some time after the question. */
inline askPeers(n) {
  when(true);
  agreed[n] = THOSE(AGREES, n, 0) | ONLY(n);
  askedLast[n] = HAS_PROMISED(n) && ALL_PROMISED(charter[n])
}

/* After a roll call, an empty founder or an adopted voter promises a charter with the marks that it has heard. */
inline draft(n, marks) {
  when(!HAS_PROMISED(n) && MARK(marks, n) == mark[n] && charters < CHARTERS && PEERS_AGREE(n, IDS(marks)) &&
       (last[n] == 0 -> IDS(marks) == first[n] :
        (isAdopted[n] || ADOPTS_ITSELF(n)) && IDS(marks) == (voterIds[last[n]] | outgoingIds[last[n]])));
  findCharter(n, marks);
  holdCharter(n, k, true, (isOpen[n] && charter[n] == k))
}

/* Any empty folder of a listed node may promise. An adopted one promises only a log that goes as far as its own. */
inline promiseCharter(n, c) {
  when(c <= charters && !HAS_PROMISED(n) && IN(n, founders[c]) &&
       (last[n] == 0 || (isAdopted[n] && COUNTS(marksOf[c], n) && (AS_FAR(baseOf[c], last[n]) || NO_LATEST_LOG))));
  holdCharter(n, c, true, (isOpen[n] && charter[n] == c))
}

#define MAY_OPEN(n) (HAS_PROMISED(n) && !isOpen[n] && baseOf[charter[n]] == last[n] && ALL_PROMISED(charter[n]) && \
                     (NEEDS_NO_PEERS(n, founders[charter[n]]) || \
                      (askedLast[n] && PEERS_AGREE(n, founders[charter[n]]))))

inline openCharter(n) { when(last[n] == 0 && MAY_OPEN(n)); holdCharter(n, charter[n], true, true) }

/* The charter's marks replace those of the latest configuration, in term t. That also ends a renewal. */
inline completeAdoption(n, t) {
  when(last[n] != 0 && authorOf[charter[n]] == n && MAY_OPEN(n) && t > term[n] && entries < ENTRIES);
  for (x : 1 .. entries) {
    promise(termsKeepGrowing, !OF(x, history[n]) || termOf[x] < t)
  };
  for (k : 0 .. NODES - 1) {
    for (x : 1 .. entries) {
      promise(committedEntriesStay, !COUNTS(marksOf[charter[n]], k) || !OWED(x, history[n], termOf[last[k]]) ||
                                    !HOLDS(last[k], x) || HOLDS(last[n], x))
    }
  };
  list = marksOf[charter[n]] & 31 * ONES(voterIds[last[n]]);
  oldList = (outgoingIds[last[n]] == voterIds[last[n]] -> 0 : marksOf[charter[n]] & 31 * ONES(outgoingIds[last[n]]));
  holdCharter(n, charter[n], true, true);
  history[n] = charter[n]; isAdopted[n] = false; isBound[n] = true;
  enter(n, t); extend(n, list, oldList, true)
}

/* The operator has stopped all nodes, and adopts the folder of each. */
inline adopt(n, log, h, t) { restore(n, log, h, t); isAdopted[n] = log != 0; current = 0; adoptedAt = entries }

/* An empty folder takes the charter of any leader, and an adopted one the adoption of its own history. */
inline takeCharter(n, c) {
  when(c <= charters && isLed[c] && (last[n] == 0 || (isAdopted[n] && baseOf[c] != 0 && historyOf[baseOf[c]] == history[n])));
  holdCharter(n, c, true, true)
}

#define IS_LEFT(m, c) (MARK(marksOf[c], m) == mark[m])

/* A promise ends if none of the charter's folders is left, or if another history has the leader c. */
inline dropCharter(n, c) {
  when(!SOME(IS_LEFT, charter[n]) || (last[n] == 0 && c != charter[n] && isLed[c]));
  holdCharter(n, 0, false, false)
}

/* ---- Rule 4: a founders' record lets a majority begin ---- */

/* The hosts have recorded their first folders. The charter is open at once, but not promised. */
inline useRecord(n) {
  when(last[n] == 0 && charter[n] == 0 && mark[n] == 1 && IN(n, first[n]));
  list = ONES(first[n]); findCharter(n, list);
  holdCharter(n, k, false, true)
}

/* So two charters may have leaders. The entries of a folder that knows of no commit give way to the history c. */
inline dropLog(n, c) {
  when(last[n] != 0 && !isBound[n] && c != history[n] && isLed[c]);
  enter(n, term[n]); emptyLog(n)
}

/* ---- Recovery without a majority ---- */

/* The operator makes n's folder the only voter. The other nodes may go on as a group of their own. */
inline recover(n, t) {
  when(last[n] != 0 && t > highestTerm && entries < ENTRIES);
  enter(n, t); list = LISTING(n, mark[n]); extend(n, list, 0, true);
  recoveryOf[entries] = term[n]; latestRecovery = term[n]; current = 0
}

#ifdef REPLAY
#include "group-replay.pml"
#else
#include "group-search.pml"
#endif
