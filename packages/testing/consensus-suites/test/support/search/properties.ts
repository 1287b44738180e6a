// The properties of figure 3 in the Raft paper, which also hold for Multi-Paxos and Zab, within each history. Two further checks look
// at the disks, so that a missing write shows at once, and not only after a crash and another election.
import { demand } from "@coterie/test-support/search/search";
import { checkHistories } from "./histories.ts";
import { endOf, isAhead, isChange, isSame, lacksData, startsWith, termOf } from "./names.ts";
import { lists, mayCommit, mayElect } from "./quorums.ts";

/** What has happened so far, also on the folders that are gone. */
export function pastOf(views) {
  const folders = views.flatMap((view) => [...view.former, view]);
  const histories = new Map();
  for (const { committed } of folders) {
    // An adopted history begins with entries that were committed in another one.
    const history = committed.at(-1)?.history;
    if (history === undefined) continue;
    const all = histories.get(history) ?? [];
    histories.set(history, all);
    for (const [at, entry] of committed.entries()) if (entry.quorums || !all[at]) all[at] = entry;
  }
  const logs = [...histories.values()];
  return {
    folders,
    histories,
    led: folders.flatMap(({ led }) => led),
    beginnings: folders.flatMap(({ began }) => began),
    isDecided: (name, at) => logs.some((log) => log[at]?.quorums && isSame(name, log[at].name)),
    onDisk: (holds) => (voter) => folders.some(({ disk }) => lists(voter, disk) && holds(disk)),
  };
}

export function checkMembers(views, { first, reach }) {
  const past = pastOf(views);
  const { led, histories } = past;
  const terms = new Set(led.map(({ history, term }) => `${history} ${term}`));
  demand(terms.size === led.length, "election safety: a term has two leaders");
  for (const view of views) {
    for (const other of views)
      if (other.id < view.id && other.history === view.history) checkLogMatching(view.log, other.log);
    checkLog(view, past);
    if (view.role === "leader") checkLeader(view, past);
  }
  for (const folder of past.folders) {
    for (const leadership of folder.led) checkElection(folder, leadership, past);
    checkCommits(folder, past);
  }
  for (const committed of histories.values()) {
    const commands = committed.map(({ name }) => name.split("/")[1]).filter((name) => /^\w\d+$/.test(name));
    demand(new Set(commands).size === commands.length, "a command is committed twice");
  }
  for (const command of views.flatMap(({ withdrawn = [] }) => withdrawn))
    demand(
      !views.some(({ log }) => log.some((name) => name.endsWith(`/${command}`))),
      "a withdrawn command is in a log",
    );
  checkHistories(views, past, reach);

  // Reads begin after the first state, so they must see everything that was committed there.
  const committedFirst = Math.max(...first.flatMap((view) => [view, ...view.former].map(commitCountOf)));
  const reads = views.flatMap((view) => view.reads);
  for (const index of reads) demand(index >= committedFirst, "a read misses a committed entry");
  reach("read is served", reads.length > 0);
  noteSituations(views, first, past, committedFirst, reach);
}

const commitCountOf = ({ committed }) => committed.length;

function checkLog({ log, applied, disk, isWitness, term, membersIndex }, { beginnings, isDecided }) {
  demand(
    isWitness || ![log, applied, disk.log].some((names) => names.some(lacksData)),
    "a full member holds an entry without its data",
  );
  demand(!(termOf(log.at(-1)) > term), "a member holds an entry of a term that it has not entered");
  demand(
    membersIndex === log.findLastIndex(isChange) + 1,
    "a member does not use the latest configuration in its log",
  );
  // An adoption does not wait for the changes before it.
  const adoptions = beginnings.map(({ entry }) => entry);
  const from = log.findLastIndex((name) => adoptions.includes(name));
  const changes = log.filter((name, at) => at >= from && isChange(name) && !isDecided(name, at));
  demand(changes.length <= 1, "a member change begins before the previous one is committed");
}

function checkLogMatching(one, other) {
  const last = one.findLastIndex((name, at) => at < other.length && termOf(name) === termOf(other[at]));
  demand(startsWith(other, one.slice(0, last + 1)), "log matching: logs differ before a common entry");
}

/** The steps of the proof that concern the current leader. */
function checkLeader(view, { folders, led }) {
  const { term, history, log, commitIndex, membersIndex, matches = [] } = view;
  demand(startsWith(log, view.led.at(-1).log), "leader append-only: a leader has changed its log");
  if (termOf(log[membersIndex - 1]) === term) {
    const isFree = termOf(log[commitIndex - 1]) === term;
    demand(isFree, "a leader changes the members before it has committed an entry of its term");
    const changes = log.slice(commitIndex).filter(isChange);
    demand(changes.length <= 1, "a leader begins a member change before it has committed the previous one");
  }
  // A later leader's snapshot may replace acknowledged entries, and brings no term with it.
  if (led.some((other) => other.term > term || other.history !== history)) return;
  for (const [id, mark, index] of matches) {
    const holds = ({ disk }) =>
      disk.id === id &&
      (mark ?? disk.mark) === disk.mark &&
      (disk.term > term || isSame(log[index - 1], disk.log[index - 1]));
    demand(
      index === 0 || folders.some(holds),
      "a leader counts on an entry that its follower has not stored",
    );
  }
}

function checkElection({ id }, { term, log, quorums }, { onDisk }) {
  // Only the walks keep a folder's earlier votes.
  const isVote = (disk) =>
    disk.votes?.some((one) => one.term === term && one.vote === id) ??
    (disk.term > term || (disk.term === term && disk.vote === id));
  demand(mayElect(quorums, onDisk(isVote)), "a leader's votes are not on the disks of a quorum");
  const inherited = endOf(log.slice(0, -1));
  const isCovered = (disk) =>
    isVote(disk) && !disk.votes?.some((one) => one.term === term && isAhead(one.end, inherited));
  demand(mayElect(quorums, onDisk(isCovered)), "a leader's first log is behind the logs of its voters");
}

function checkCommits(folder, { histories, led, isDecided, onDisk }) {
  const { committed } = folder;
  const all = histories.get(committed.at(-1)?.history);
  for (const [at, { name, term, history, quorums }] of committed.entries()) {
    demand(isSame(name, all[at].name), "state machine safety: two entries are committed at one index");
    if (quorums === undefined) {
      demand(isDecided(name, at), "a follower commits an entry that no leader has committed");
      continue;
    }
    for (const leader of led)
      demand(
        leader.history !== history || leader.term <= term || leader.log[at] === name,
        "leader completeness: a leader lacks a committed entry",
      );
    const holding = onDisk(({ log }) => isSame(name, log[at]));
    demand(mayCommit(quorums, holding), "a committed entry is not on the disks of a quorum");
    demand(
      termOf(name) === term || committed[at + 1]?.quorums === quorums,
      "a leader commits an entry of an earlier term by counting its copies",
    );
  }
  for (const names of [folder.applied, folder.log.slice(0, folder.commitIndex)])
    demand(
      names.every((name, at) => isSame(name, committed[at]?.name)),
      "state machine safety: a member applies an entry that is not committed",
    );
}

function noteSituations(views, first, { folders, led, histories }, committedFirst, reach) {
  const committed = [...histories.values()].flat();
  const added = committed.slice(committedFirst);
  const leaders = folders.filter((folder) => folder.led.length > 0);
  reach(
    "leader changes",
    leaders.length > 1 && views.some((view, at) => view.led.length > first[at].led.length),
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
  reach(
    "member change is committed",
    added.some(({ name }) => isChange(name)),
  );
  reach("joint configuration is left", committed.filter(({ name }) => isChange(name)).length > 1);
  reach(
    "leader is elected in a joint configuration",
    led.some(({ quorums }) => quorums.length > 1),
  );
}
