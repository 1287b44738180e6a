// Scripts that bring three members into a state from which rare cases are only a few steps away.
import { demand } from "@coterie/test-support/search/search";

/** The founders call the roll until they may campaign. */
export function found(scene, ids) {
  const waiting = () => [...ids].filter((id) => scene.view(id).callsRoll);
  for (let rounds = 0; waiting().length > 0; rounds++) {
    demand(rounds < 9, "the founders do not agree");
    for (const id of waiting()) scene.act(id, "timeout");
    scene.settle(ids);
    for (const id of ids) if (scene.can(id, "peersAgree")) scene.act(id, "peersAgree");
    scene.settle(ids);
  }
}

/** The first of these nodes wins an election among them. Its first entry is not sent yet. */
function elect(scene, ids) {
  const [id] = ids;
  for (let attempts = 0; attempts < 3 && scene.view(id).role !== "leader"; attempts++) {
    scene.act(id, "campaign");
    scene.settle(ids, /vote|poll|prepare|promise|borrow|lend|look|notification|nominate|Epoch/);
  }
  demand(scene.view(id).role === "leader", `${id} was not elected`);
}

/** The first of these nodes leads, and all of them have committed its first entry. */
function lead(scene, ids) {
  elect(scene, ids);
  scene.settle(ids);
  scene.loseMessages();
}

/** `a` leads, and all members have committed its first entry. */
export function stableLeader(scene) {
  lead(scene, "abc");
}

/** Like `stableLeader`, and `a` knows the mark of `d`. */
export function heardNewcomer(scene) {
  lead(scene, "abc");
  scene.act("a", "probe");
  scene.settle("ad");
  scene.loseMessages();
}

/** `a` leads, and its requests with a new command are in flight. */
export function uncommittedEntry(scene) {
  lead(scene, "abc");
  scene.act("a", "propose");
}

/** `b` has committed an entry with `c`. `a` has not noticed, and has a longer log with two commands of its own. */
export function staleLeader(scene) {
  uncommittedEntry(scene);
  scene.act("a", "propose");
  scene.loseMessages();
  lead(scene, "bc");
}

/** Like `staleLeader`, but `a` has stepped down. */
export function staleLog(scene) {
  staleLeader(scene);
  scene.act("a", "pause");
  scene.loseMessages();
}

/**
 * Figure 8 of the Raft paper, before step (c). Only `a` holds its command from the first term. Only `b` holds another entry at
 * that index, from the second term. `a` has just been elected again.
 */
export function figure8(scene) {
  uncommittedEntry(scene);
  scene.loseMessages();
  elect(scene, "bc");
  for (const id of "ab") scene.act(id, "pause");
  scene.loseMessages();
  elect(scene, "ac");
}

/** `a` has committed a command with `b`, which does not know this yet, and has compacted it. A snapshot for `c` is in flight. */
export function snapshotInFlight(scene) {
  uncommittedEntry(scene);
  scene.settle("ab", /append/);
  scene.act("a", "compact");
  scene.loseMessages();
  scene.act("a", "timeout");
  scene.settle("ac", /heartbeat|append/);
  scene.loseMessages(/snapshot/);
  demand(scene.network.length === 1, "no snapshot is in flight");
}

/** Like `snapshotInFlight`, but `b` has just been elected by `c`. */
export function lateSnapshot(scene) {
  snapshotInFlight(scene);
  elect(scene, "bc");
}

/** After this action, `a` has put off a command that `c` has forwarded. It has since been elected again. */
export const requestPutOff = (action) => (scene) => {
  lead(scene, "abc");
  scene.act("a", action);
  scene.act("c", "propose");
  scene.settle("ac");
  for (let count = 0; count < 2 && scene.view("a").role === "leader"; count++) scene.act("a", "pause");
  scene.loseMessages();
  elect(scene, "ac");
};

/** `a` has committed a command with `b`, which does not know this, and has just been elected by `c`. */
export function unknownCommit(scene) {
  uncommittedEntry(scene);
  scene.settle("ab", /append/);
  scene.loseMessages();
  for (const id of "abc") scene.act(id, "tick");
  // With leases, a member keeps its promise to the leader for an election timeout.
  scene.act("c", "pause");
  scene.loseMessages();
  elect(scene, "bc");
}

/** `a` had a lease and has handed over to `b`. It has not noticed that `b` has committed an entry. */
export function handedOver(scene) {
  lead(scene, "abc");
  scene.act("a", "timeout");
  scene.settle("abc");
  scene.act("a", "handOver b");
  scene.settle("ab", /timeoutNow/);
  scene.settle("bc");
  scene.loseMessages(/from b append/);
  for (const id of "abc") scene.act(id, "tick");
}

/** `a` leads, and all members rest. */
export function quietGroup(scene) {
  lead(scene, "abc");
  scene.act("a", "timeout");
  scene.settle("abc");
}

/** `a` has committed so many commands in a row with `c` that it holds back the news of the last commit. */
export function quickWrites(scene) {
  lead(scene, "abc");
  for (let count = 0; count < 17; count++) {
    scene.act("a", "propose");
    scene.act("a", "tick");
    scene.settle("ac", /append/);
    scene.loseMessages();
  }
}

/** `c` has committed an entry with `d` and `e`. `a` still leads `b`, and has taken this action since. */
export const stalePair = (action) => (scene) => {
  lead(scene, "abcde");
  lead(scene, "cde");
  if (action) scene.act("a", action);
  scene.settle("ab");
  scene.loseMessages();
};

/** `b` has committed an entry with `c`. `a` still leads `d`, which it has made a learner. */
export function staleLearner(scene) {
  lead(scene, "abcd");
  scene.act("a", "change abc");
  scene.settle("abcd");
  lead(scene, "bc");
}

/** `a` has answered a read of `c`, and has then committed a command with `b`. Its messages to `c` are in flight. */
export function lateReadResponse(scene) {
  lead(scene, "abc");
  scene.act("c", "earlyRead");
  scene.settle("ac", /readRequest|heartbeat/);
  scene.act("a", "propose");
  scene.settle("ab");
}

/** `a` has committed a command with `b`, which has since taken this action. Its copy is from before the command. */
export const lostAcknowledgement = (action) => (scene) => {
  lead(scene, "abc");
  scene.act("b", "backUp");
  scene.act("a", "propose");
  scene.settle("ab");
  scene.act("b", action);
  scene.loseMessages();
};

/** `b` was emptied and has caught up. The joint configuration that lists its mark is in flight. */
export function renewal(scene) {
  lead(scene, "abc");
  scene.act("b", "empty founder");
  for (let count = 0; count < 4 && scene.view("a").membersIndex === 0; count++) {
    scene.act("a", "timeout");
    scene.settle("abc", /heartbeat|appendResponse|appendRequest (?!.*kind: 2)/);
  }
}

/** Like `staleLeader`, but `b` has compacted its log. Its snapshot for `a`, which ends before the log of `a`, is in flight. */
export function shortSnapshot(scene) {
  staleLeader(scene);
  scene.act("b", "compact");
  scene.act("b", "timeout");
  scene.settle("ab", /heartbeat|append/);
  scene.loseMessages(/snapshot/);
  demand(scene.network.length === 1, "no snapshot is in flight");
}
