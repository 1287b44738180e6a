// Small scopes for the inputs that the main scopes leave out.
import { commitScope } from "./commit-scope.ts";
import { OperatedNode } from "./operated-node.ts";

const twoPhase = { termination: "coordinator" };
const commits = ["caller sees the commit"];
const prepared = (scene) => scene.settle("abc", /prepare/);
const decided = (scene) => scene.settle("abc", /prepare|yes|vote|attempt/);

export const inputScopes = [
  {
    name: "2pc-operator",
    ...twoPhase,
    prepare: prepared,
    budgets: { "force b": 1, "stall b": 1, "crash b": 1, "suspect c": 1 },
    situations: ["operator's decision does damage"],
  },
  {
    name: "2pc-closing",
    ...twoPhase,
    budgets: { "close ab": 1, "stall ab": 1, "inspect ab": 1, giveUp: 1 },
    situations: commits,
  },
  {
    name: "2pc-slow-peer",
    ...twoPhase,
    budgets: { "suspect c": 1, "timeout b": 1, "stall ab": 1, "readOnly b": 1 },
    situations: ["commit with a reader"],
  },
  {
    name: "2pc-late-votes",
    ...twoPhase,
    sites: "ab",
    budgets: { "stall a": 1, refuse: 1, readOnly: 2 },
    situations: ["commit with a reader", "participant refuses"],
  },
  {
    name: "2pc-subordinate",
    ...twoPhase,
    setup: { superior: "superior" },
    budgets: { "conclude a": 1, "stall a": 1, "crash a": 1 },
    situations: [...commits, "abort after all votes"],
  },
  {
    name: "2pc-shared",
    ...twoPhase,
    setup: { shared: "b" },
    budgets: { "oversleep b": 1, "stall b": 1, "crash b": 1 },
    situations: commits,
  },
  {
    name: "one-phase",
    ...twoPhase,
    sites: "a",
    isWorking: true,
    budgets: {
      commit: 1,
      "stall a": 1,
      "crash a": 1,
      "suspect a": 1,
      "close a": 1,
      giveUp: 1,
      refuse: 1,
      work: 1,
    },
    situations: [...commits, "participant refuses"],
  },
  {
    name: "2pc-replicated",
    termination: "replicated",
    sites: "ab",
    setup: { voters: "c" },
    budgets: { "suspect b": 1, "timeout a": 1, stall: 1, giveUp: 1 },
    situations: commits,
  },
  {
    name: "2pc-own-log",
    termination: "replicated",
    sites: "ab",
    setup: { voters: "a", asksAcceptors: true },
    budgets: { "timeout a": 1, "stall a": 1, "crash a": 1 },
    lost: /wait/,
    situations: commits,
  },
  {
    name: "2pc-slow-voter",
    termination: "replicated",
    sites: "ab",
    setup: { voters: "b", asksAcceptors: true },
    budgets: { "timeout a": 1, "stall b": 1 },
    lost: /wait/,
    situations: commits,
  },
  {
    name: "3pc-slow-member",
    termination: "quorum",
    prepare: prepared,
    budgets: { "suspect b": 1, "stall bc": 1 },
    lost: /ask|wait|done|decision|outcome|a>b|b>a/,
    situations: ["new leader attempts to commit", "attempt to commit loses"],
  },
  {
    name: "3pc-closing",
    termination: "quorum",
    prepare: prepared,
    budgets: { "close a": 1, giveUp: 1, "stall a": 1 },
    lost: /wait|>b/,
    situations: commits,
  },
  {
    name: "3pc-announcement",
    termination: "quorum",
    prepare: decided,
    budgets: { "oversleep a": 1, "stall a": 1, "crash b": 1 },
    lost: /wait/,
    situations: commits,
  },
  {
    name: "paxos-commit-votes",
    termination: "paxos",
    isWorking: true,
    budgets: { commit: 1, "stall ac": 1, "refuse b": 1 },
    lost: /wait|done|decision|outcome|>b (?!.*prepare)/,
    situations: ["participant refuses"],
  },
  {
    name: "paxos-commit-slow-acceptor",
    termination: "paxos",
    sites: "b",
    budgets: { "suspect b": 1, "stall c": 1 },
    lost: /wait|done|outcome|a>b|b>a.*(elect|attempt|yes)/,
    situations: ["new leader attempts to commit"],
  },
  {
    name: "paxos-commit-outsider",
    termination: "paxos",
    sites: "b",
    setup: { acceptors: "c" },
    budgets: { giveUp: 1, "timeout a": 1, "stall c": 1 },
    // Each duplicate of a refusal would make the coordinator count another turn.
    lost: /wait|no {/,
    situations: ["new leader attempts to commit"],
  },
  {
    name: "paxos-commit-own-site",
    termination: "paxos",
    sites: "ab",
    isWorking: true,
    setup: { acceptors: "c" },
    budgets: { commit: 1, "stall a": 1, readOnly: 2 },
    situations: ["commit with a reader"],
  },
].map((scope) => commitScope({ Node: OperatedNode, ...scope }));
