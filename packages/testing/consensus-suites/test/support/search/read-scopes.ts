// Scopes in which a follower reads. Raft and Multi-Paxos search all of them.
import * as first from "./first-states.ts";

const five = { nodes: "abcde", setup: { voters: "abcde" }, budgets: { "read b": 1 }, lost: /[cde]>|>[cde]/ };

export const readScopes = {
  "read-in-a-minority": { ...five, prepare: first.stalePair(), situations: ["leader gets a read"] },
  "read-in-a-joint-minority": {
    ...five,
    prepare: first.stalePair("change abc"),
    situations: ["leader gets a read"],
  },
  "read-at-a-learner": {
    nodes: "abcd",
    setup: { voters: "abcd", learners: "d" },
    prepare: first.staleLearner,
    budgets: { "read d": 1 },
    lost: /[bc]>|>[bc]/,
    situations: ["leader gets a read"],
  },
  "read-beside-an-old-leader": {
    prepare: first.staleLeader,
    budgets: { "read c": 1, "timeout c": 1 },
    lost: /heartbeat|append|vote|poll/,
    situations: ["read timer", "read is offered", "read is served"],
  },
  "second-read": {
    prepare: first.lateReadResponse,
    budgets: { "read c": 1, "crash c": 1 },
    lost: /b>|>b/,
    situations: ["offer overtakes its entry", "read is served"],
  },
  "read-during-a-handover": {
    prepare: first.lateReadResponse,
    budgets: { "read c": 1, "handOver a": 1 },
    lost: /heartbeat|appendResponse|b>a/,
    situations: ["leader changes", "read is served"],
  },
};
