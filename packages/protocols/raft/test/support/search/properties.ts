// The properties of figure 3 in the Raft paper, which also hold for Multi-Paxos and Zab. Two further checks look at the disks, so that a
// missing write shows at once, and not only after a crash and another election.
import { demand } from "@coterie/test-support/search/search";
import { mayCommit, mayElect } from "./quorums.ts";

export const termOf = (name) => Number.parseInt(name, 10);
export const endOf = (log) => ({ index: log.length, term: termOf(log.at(-1) ?? "0") });
/** Compares the ends of two logs. */
export const isAhead = (one, other) =>
  one.term === other.term ? one.index > other.index : one.term > other.term;
const lacksData = (name) => name.endsWith("?");
/** A witness knows only the term of most entries. */
const isSame = (one, other = "") =>
  one === other || ((lacksData(one) || lacksData(other)) && termOf(one) === termOf(other));

export function checkMembers(views, { first, reach }) {
  const led = views.flatMap((view) => view.led);
  const committed = [];
  for (const view of views)
    for (const [at, entry] of view.committed.entries())
      if (entry.quorums || !committed[at]) committed[at] = entry;
  // A folder counts only in the configurations from the removal of its predecessor until its own removal.
  const onDisk =
    (holds, mayBeFormer = false) =>
    (id, index) =>
      views
        .find((view) => view.id === id)
        ?.disks.some((disk) => !(index < disk.from || (index >= disk.until && !mayBeFormer)) && holds(disk));

  demand(new Set(led.map(({ term }) => term)).size === led.length, "election safety: a term has two leaders");
  for (const view of views) {
    for (const other of views) if (other.id < view.id) checkLogMatching(view.log, other.log);
    demand(
      view.isWitness ||
        ![view.log, view.applied, view.disks.at(-1).log].some((names) => names.some(lacksData)),
      "a full member holds an entry without its data",
    );
    demand(
      !(termOf(view.log.at(-1)) > view.term),
      "a member holds an entry of a term that it has not entered",
    );
    const latestChange = view.log.findLastIndex((name) => name.includes("members")) + 1;
    demand(view.membersIndex === latestChange, "a member does not use the latest configuration in its log");
    const changes = view.log.slice(committed.length).filter((name) => name.includes("members"));
    demand(changes.length <= 1, "a member change begins before the previous one is committed");
    if (view.role === "leader") checkLeader(view, views, led);
    for (const { term, log, quorums } of view.led) {
      // Only the walks keep a folder's earlier votes.
      const isVote = (disk) =>
        disk.votes?.some((one) => one.term === term && one.vote === view.id) ??
        (disk.term > term || (disk.term === term && disk.vote === view.id));
      demand(mayElect(quorums, onDisk(isVote)), "a leader's votes are not on the disks of a quorum");
      const inherited = endOf(log.slice(0, -1));
      const isCovered = (disk) =>
        isVote(disk) && !disk.votes?.some((one) => one.term === term && isAhead(one.end, inherited));
      demand(mayElect(quorums, onDisk(isCovered)), "a leader's first log is behind the logs of its voters");
      if (view.role === "leader" && view.term === term)
        demand(startsWith(view.log, log), "leader append-only: a leader has changed its log");
    }
    for (const [at, { name, term, quorums }] of view.committed.entries()) {
      demand(
        isSame(name, committed[at].name),
        "state machine safety: two entries are committed at one index",
      );
      if (quorums === undefined) continue;
      for (const leader of led)
        demand(
          leader.term <= term || leader.log[at] === name,
          "leader completeness: a leader lacks a committed entry",
        );
      // A learner may lose its folder between its acknowledgement and its promotion. That is safe for the entries before the
      // promotion, because only a candidate that has them can count its vote.
      const holding = onDisk(({ log }) => isSame(name, log[at]), at + 1 < quorums[0].index);
      demand(mayCommit(quorums, holding), "a committed entry is not on the disks of a quorum");
      demand(
        termOf(name) === term || view.committed[at + 1]?.quorums === quorums,
        "a leader commits an entry of an earlier term by counting its copies",
      );
    }
    for (const names of [view.applied, view.log.slice(0, view.commitIndex)])
      demand(
        names.every((name, at) => isSame(name, committed[at]?.name)),
        "state machine safety: a member applies an entry that is not committed",
      );
  }
  const decided = Math.max(
    ...views.map((view) => view.committed.findLastIndex(({ quorums }) => quorums) + 1),
  );
  demand(decided === committed.length, "a follower commits an entry that no leader has committed");
  const commands = committed.map(({ name }) => name.split("/")[1]).filter((name) => /^\w\d+$/.test(name));
  demand(new Set(commands).size === commands.length, "a command is committed twice");
  for (const command of views.flatMap(({ withdrawn = [] }) => withdrawn))
    demand(
      !views.some(({ log }) => log.some((name) => name.endsWith(`/${command}`))),
      "a withdrawn command is in a log",
    );

  // Reads begin after the first state, so they must see everything that was committed there.
  const committedFirst = Math.max(...first.map((view) => view.committed.length));
  const reads = views.flatMap((view) => view.reads);
  for (const index of reads) demand(index >= committedFirst, "a read misses a committed entry");

  const added = committed.slice(committedFirst);
  const isChange = ({ name }) => name.includes("members");
  reach("read is served", reads.length > 0);
  reach(
    "leader changes",
    views.filter((view) => view.led.length > 0).length > 1 && hasNewLeader(views, first),
  );
  reach("two leaders at once", views.filter(({ role }) => role === "leader").length > 1);
  reach("two candidates at once", views.filter(({ role }) => role === "candidate").length > 1);
  reach("entry is committed", added.length > 0);
  reach(
    "command is committed",
    added.some(({ name }) => /\/\w\d$/.test(name)),
  );
  reach(
    "later leader commits an entry",
    added.some(({ name, term, quorums }) => quorums && termOf(name) < term),
  );
  reach("member change is committed", added.some(isChange));
  reach("joint configuration is left", committed.filter(isChange).length > 1);
  reach(
    "leader is elected in a joint configuration",
    led.some(({ quorums }) => quorums.length > 1),
  );
}

/** The steps of the proof that concern the current leader. */
function checkLeader({ term, log, commitIndex, membersIndex, matches = [] }, views, led) {
  if (termOf(log[membersIndex - 1]) === term) {
    const isFree = termOf(log[commitIndex - 1]) === term;
    demand(isFree, "a leader changes the members before it has committed an entry of its term");
    const changes = log.slice(commitIndex).filter((name) => name.includes("members"));
    demand(changes.length <= 1, "a leader begins a member change before it has committed the previous one");
  }
  // A later leader's snapshot may replace acknowledged entries, and brings no term with it.
  if (led.some((later) => later.term > term)) return;
  for (const [id, index] of matches) {
    const holds = (disk) => disk.term > term || isSame(log[index - 1], disk.log[index - 1]);
    demand(
      index === 0 || views.find((view) => view.id === id).disks.some(holds),
      "a leader counts on an entry that its follower has not stored",
    );
  }
}

function hasNewLeader(views, first) {
  return views.some((view, at) => view.led.length > first[at].led.length);
}

function startsWith(log, start) {
  return start.every((name, at) => isSame(name, log[at]));
}

function checkLogMatching(one, other) {
  const last = one.findLastIndex((name, at) => at < other.length && termOf(name) === termOf(other[at]));
  demand(startsWith(other, one.slice(0, last + 1)), "log matching: logs differ before a common entry");
}
