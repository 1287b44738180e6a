// Small scopes in which a node has no record of a transaction that is prepared or decided.
import { commitScope } from "./commit-scope.ts";
import { ForgetfulNode } from "./forgetful-node.ts";

const twoPhase = { termination: "coordinator" };
const lostAttempt = "folder with an attempt is lost";

/** Paxos Commit: the coordinator has decided with `b`, and `c` knows nothing of that. */
function decideWithoutC(scene) {
  scene.settle("abc", /prepare/);
  scene.network = scene.network.filter(({ to }) => to !== "c");
  scene.settle("abc", /vote|attempted/);
}

export const missingRecordScopes = [
  {
    name: "2pc-failover",
    ...twoPhase,
    setup: { recoversAgain: "b", servers: ["lagging", "standby"] },
    budgets: { "failOver b": 1, "crash b": 1, "stall ab": 1, "suspect a": 1, evictAll: 1 },
    lost: /wait/,
    situations: [
      "lagging server gets the commit",
      "standby server gets the commit",
      "log discards the commit",
    ],
  },
  {
    name: "2pc-slow-recovery",
    ...twoPhase,
    prepare: (scene) => scene.settle("abc", /prepare/),
    budgets: { "crash b": 1, "stall b": 1, "timeout a": 2, evictAll: 1 },
    situations: ["participant recovers its vote", "log discards the commit"],
  },
  {
    name: "2pc-wrong-server",
    ...twoPhase,
    setup: { recoversAgain: "b", servers: ["wrong"] },
    budgets: { "failOver b": 1, "suspect a": 1, "crash a": 1, evictLatest: 1 },
    lost: /wait/,
    situations: ["wrong server gets the commit", "log discards the commit"],
  },
  {
    name: "2pc-late-work",
    ...twoPhase,
    setup: { shared: "b", servers: ["lagging"] },
    budgets: { "failOver b": 1, "lateWork b": 1, "suspect b": 1, "stall b": 1 },
    lost: /wait/,
    situations: ["work arrives for an omitted vote", "commit after a crash"],
  },
  {
    name: "2pc-replaced",
    ...twoPhase,
    budgets: { replace: 1, "suspect b": 1 },
    situations: ["operator is told", "commit after a crash"],
  },
  {
    name: "3pc-adopted",
    termination: "quorum",
    setup: { shared: "b", recoversAgain: "a" },
    prepare: (scene) => scene.settle("ab", /prepare/),
    budgets: { "adopt a": 1, "stall a": 1, "crash a": 1 },
    lost: /wait/,
    situations: ["another node adopts the transaction", "abort after all votes", "caller sees the commit"],
  },
  {
    name: "3pc-replaced-member",
    termination: "quorum",
    prepare: (scene) => scene.settle("abc", /prepare/),
    budgets: { "replace b": 1, "stall a": 1, "crash a": 1 },
    lost: /wait|done|outcome|elect/,
    situations: [lostAttempt, "commit after a crash"],
  },
  {
    name: "3pc-replaced-coordinator",
    termination: "quorum",
    prepare: (scene) => scene.settle("abc", /prepare/),
    budgets: { "replace a": 1, "suspect c": 1 },
    lost: /wait|done|ask|outcome/,
    situations: [lostAttempt, "new leader attempts to commit"],
  },
  {
    name: "paxos-commit-replaced",
    termination: "paxos",
    prepare: decideWithoutC,
    budgets: { "replace ab": 1, "suspect c": 1 },
    lost: /wait|done|ask|vote|yes/,
    situations: [lostAttempt, "commit after a crash"],
  },
  {
    name: "paxos-commit-late-outsider",
    termination: "paxos",
    nodes: "abcd",
    sites: "d",
    setup: { acceptors: "bcd" },
    // The coordinator is no acceptor, and its time is up. `b` has aborted with `c`, and the others know nothing of that.
    prepare(scene) {
      scene.settle("ad", /prepare/);
      scene.act("a", "giveUp");
      scene.act("a", "timeout");
      scene.settle("ab", /settle/);
      scene.settle("bc", /elect|attempt/);
      scene.loseMessages(/vote|attempted/);
    },
    budgets: { "replace c": 1 },
    lost: /wait|done|outcome/,
    situations: [lostAttempt],
  },
  {
    name: "paxos-commit-replaced-leader",
    termination: "paxos",
    sites: "b",
    // `b` has the first attempt alone. It is elected, and its attempt to commit is in flight.
    prepare(scene) {
      scene.settle("ab", /prepare/);
      scene.act("a", "restart");
      scene.act("b", "suspect");
      scene.settle("abc", /elect/);
      scene.loseMessages(/attempt\b/);
    },
    budgets: { "replace b": 1 },
    situations: [lostAttempt, "new leader attempts to commit"],
  },
  {
    name: "2pc-restored",
    ...twoPhase,
    budgets: { "backUp a": 1, "restore a": 1, "suspect b": 1 },
    lost: /wait|ask/,
    situations: ["copy lacks a commit", "operator is told: lost-log", "coordinator recovers its decision"],
  },
  {
    name: "2pc-forgotten-commit",
    ...twoPhase,
    setup: { recoversAgain: "b" },
    prepare(scene) {
      scene.settle("abc");
      // The coordinator writes that the transaction has ended.
      while (scene.can("a", "timeout")) scene.act("a", "timeout");
      scene.settle("abc");
    },
    budgets: { "loseCommit b": 1, evictAll: 1, "crash a": 1, "stall a": 1 },
    situations: ["failover brings a commit back", "operator is told: forgotten"],
  },
  {
    name: "3pc-restored-member",
    termination: "quorum",
    // The copy of `b` knows the quorum, but no attempt. `a` has decided with `b`, and `c` knows nothing of that.
    prepare(scene) {
      scene.settle("abc", /prepare/);
      scene.act("b", "backUp");
      scene.settle("abc", /yes/);
      scene.settle("ab", /attempt/);
      scene.loseMessages(/decision/);
    },
    budgets: { "restore b": 1, "suspect c": 1 },
    lost: /wait|done|ask|outcome|yes/,
    situations: ["copy lacks an attempt", "commit after a crash"],
  },
  {
    name: "paxos-commit-lost-majority",
    termination: "paxos",
    prepare: decideWithoutC,
    budgets: { "replace a": 1, "replace b": 1, "suspect c": 1 },
    lost: /wait|done|ask|vote|yes|decision|outcome/,
    situations: [lostAttempt],
  },
  {
    name: "paxos-commit-lost-acceptor",
    termination: "paxos",
    setup: { acceptors: "b" },
    prepare: (scene) => scene.settle("abc", /prepare|vote|attempted/),
    budgets: { "replace b": 1, "suspect bc": 2 },
    lost: /wait|done|ask|vote|yes|decision|outcome/,
    situations: [lostAttempt, "operator is told: unknown"],
  },
  {
    name: "paxos-commit-other-acceptors",
    termination: "paxos",
    setup: { acceptors: "a", newAcceptors: "abc" },
    prepare: (scene) => scene.settle("abc", /prepare|vote|attempted/),
    budgets: { changeAcceptors: 3, "suspect b": 1 },
    lost: /wait|done|ask|vote|yes/,
    situations: ["acceptors change while a participant is in doubt", "operator is told: other-acceptors"],
  },
  {
    name: "paxos-commit-mixed-lists",
    termination: "paxos",
    sites: "b",
    setup: { acceptors: "ab", newAcceptors: "b", asksAcceptors: true },
    budgets: { "changeAcceptors b": 1, "stall b": 1 },
    lost: /wait|outcome/,
    situations: ["acceptors change while a participant is in doubt", "caller sees the commit"],
  },
  {
    name: "paxos-commit-first-start",
    termination: "paxos",
    sites: "b",
    setup: { acceptors: "c", asksAcceptors: true },
    budgets: { "replace c": 1, giveUp: 1 },
    lost: /wait|done|outcome/,
    situations: ["caller sees the commit", "acceptor is younger than the transaction"],
  },
].map((scope) => commitScope({ Node: ForgetfulNode, ...scope }));
