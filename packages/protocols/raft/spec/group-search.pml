/*
 * Takes the steps of group.pml in every order, within the bounds of checks.ts. Each process has a node and a number, which
 * it uses as arguments. `stepDown` and `bind` are left out, because they only prevent other steps.
 */

byte wipes, restores, changes, adoptions, recoveries;
bool isStarted;

#define NODE        (_pid % NODES)
#define NUMBER(max) (_pid / NODES % (max))

/* For each set of nodes, the list of the folders that they have now. Spin cannot take that expression as an argument. */
int present[8];
inline noteMarks() {
  for (x : 1 .. ALL) { present[x] = (LISTING(0, mark[0]) | LISTING(1, mark[1]) | LISTING(2, mark[2 % NODES])) & 31 * ONES(x) }
}

active [NODES] proctype winning() provided (role[NODE] == CANDIDATE) {
  byte node = NODE;
  do :: STEP(win(node)) od
}

/* The first voters are alike, so node 0 may as well be the first candidate. */
active [NODES * TERMS] proctype terms()
  provided (isStarted && NUMBER(TERMS) <= highestTerm && (highestTerm > 0 || NODE == 0 || wipes > 0)) {
  byte node = NODE, later = NUMBER(TERMS) + 1;
  do :: STEP(campaign(node, later)) od
}

active [NODES * NODES] proctype voting() provided (role[NUMBER(NODES)] == CANDIDATE) {
  byte node = NODE, peer = NUMBER(NODES);
  do :: STEP(vote(node, peer, mark[peer], term[peer], last[peer])) od
}

active [NODES * ENTRIES] proctype logs() provided (NUMBER(ENTRIES) < entries) {
  byte node = NODE, entry = NUMBER(ENTRIES) + 1;
  do
  :: STEP(follow(node, entry, entry))
  :: STEP(follow(node, (entry + 1), entry))
  :: STEP(follow(node, (entry + 2), entry))
  :: STEP(follow(node, (entry + 3), entry))
  :: STEP(commit(node, entry))
  od
}

#if CHARTERS > 1
active [NODES] proctype founding() provided (isStarted) {
  byte node = NODE;
  do
  :: STEP(draft(node, present[first[node]]))
  :: STEP(draft(node, present[voterIds[last[node]] | outgoingIds[last[node]]]))
  :: STEP(openCharter(node))
  :: STEP(completeAdoption(node, (highestTerm + 1)))
  od
}

active [NODES * CHARTERS] proctype promising() provided (NUMBER(CHARTERS) < charters) {
  byte node = NODE, number = NUMBER(CHARTERS) + 1;
  do
  :: STEP(promiseCharter(node, number))
  :: STEP(takeCharter(node, number))
  :: STEP(dropCharter(node, number))
  :: STEP(dropLog(node, number))
  od
}

#if FIRST != ALL
active [NODES] proctype asking() provided (IN(NODE, first[NODE]) && !wasListed[NODE] && !isOpen[NODE]) {
  byte node = NODE;
  do :: STEP(askPeers(node)) od
}
#endif
#endif

#if WIPES
/* A node keeps its options. */
active [NODES] proctype wiping() provided (isStarted && wipes < WIPES) {
  byte node = NODE;
  do :: STEP(wipe(node, first[node]); noteMarks(); wipes++) od
}
#endif

#if RESTORES
active [NODES * ENTRIES] proctype restoring()
  provided (restores < RESTORES && HOLDS(last[NODE], NUMBER(ENTRIES) + 1)) {
  byte node = NODE, backup = NUMBER(ENTRIES) + 1;
  do :: STEP(restore(node, backup, historyOf[backup], termOf[backup]); noteMarks(); restores++) od
}
#endif

active [NODES] proctype leaving() provided (outgoing[last[NODE]] != 0) {
  byte node = NODE;
  do :: STEP(change(node, voters[last[node]], 0)) od
}

active [NODES] proctype renewing() provided (role[NODE] == LEADER && present[voterIds[last[NODE]]] != voters[last[NODE]]) {
  byte node = NODE;
  do
  :: STEP(change(node, present[voterIds[last[node]]], voters[last[node]]))
  :: STEP(change(node, present[voterIds[last[node]]], 0))
  od
}

#if CHANGES
#define HAS_OTHER IN(NUMBER(NODES), voterIds[last[NODE]])

active [NODES * NODES] proctype adding() provided (changes < CHANGES && role[NODE] == LEADER && !HAS_OTHER) {
  byte node = NODE, other = NUMBER(NODES);
  do :: STEP(change(node, (voters[last[node]] | present[1 << other]), 0); changes++) od
}

active [NODES * NODES] proctype removing() provided (changes < CHANGES && role[NODE] == LEADER && HAS_OTHER) {
  byte node = NODE, other = NUMBER(NODES);
  do :: STEP(change(node, (voters[last[node]] & ~(31 << 5 * other)), 0); changes++) od
}
#endif

#if ADOPTIONS
active [NODES] proctype adopting() provided (NODE == 0 && adoptions < ADOPTIONS && entries > 0) {
  byte node;
  do
  :: STEP(for (node : 0 .. NODES - 1) { adopt(node, last[node], history[node], term[node]) }; noteMarks(); adoptions++)
  od
}
#endif

#if RECOVERIES
active [NODES] proctype recovering() provided (recoveries < RECOVERIES) {
  byte node = NODE;
  do :: STEP(recover(node, (highestTerm + 1)); recoveries++) od
}
#endif

/* FIRST: the first voters. BEGUN: 1 if they have a founders' record, and 2 if they have also promised its charter. */
init {
  byte node;
  d_step {
    for (node : 0 .. NODES - 1) {
      mark[node] = 1;
      first[node] = (IN(node, FIRST) -> FIRST : 0);
      if :: BEGUN && IN(node, FIRST) -> useRecord(node); holdCharter(node, 1, (BEGUN == 2), true) :: else fi
    };
    noteMarks();
    isStarted = true
  }
}
