import { scopesOf } from "../../../raft/test/search/member-scopes.ts";
import { PaxosCore } from "../../src/core/log/paxos-core.ts";
import { Message } from "../../src/gen/paxos.ts";
import { synodScope } from "./synod-scope.ts";

/** Messages that only spread the result. Without them, a node learns a value only from acceptors. */
const results = "chosen|>c.*accepted {";

const smallSynods = [
  {
    name: "synod-two-proposers",
    budgets: { "propose a": 1, "propose b": 1 },
    lost: new RegExp(`${results}|refused`),
    situations: [
      "ballot adopts another node's value",
      "accepted value loses",
      "value is chosen in two ballots",
    ],
  },
  {
    name: "synod-crashes",
    budgets: { "propose a": 1, "propose b": 1, "crash c": 1, "stall c": 1 },
    lost: new RegExp(`${results}|a>b|b>a`),
    situations: ["crash loses a write", "restart after accepting", "value is chosen in two ballots"],
  },
  {
    name: "synod-three-ballots",
    budgets: { "propose a": 1, "propose b": 1, "timeout a": 1, "stall a": 1 },
    lost: new RegExp(`${results}|a>b|b>a`),
    situations: ["ballot adopts another node's value", "accepted value loses"],
  },
  {
    name: "synod-learners",
    options: { distinguished: "a" },
    budgets: { "propose b": 1, "learn c": 1 },
    situations: ["all nodes learn", "ballot adopts another node's value"],
  },
].map(synodScope);

const largeSynods = [
  {
    name: "synod-all-messages",
    budgets: { "propose a": 1, "propose b": 1 },
    situations: ["all nodes learn", "accepted value loses", "value is chosen in two ballots"],
  },
  {
    name: "synod-retry",
    budgets: { "propose a": 1, "propose b": 1, "timeout a": 1 },
    lost: new RegExp(`${results}|refused`),
    situations: [
      "ballot adopts another node's value",
      "accepted value loses",
      "value is chosen in two ballots",
    ],
  },
  {
    name: "synod-proposer-crashes",
    budgets: { "propose a": 2, "crash a": 1, "stall a": 1 },
    lost: new RegExp(`${results}|>b.*accepted {`),
    situations: ["crash loses a write", "restart after accepting", "accepted value loses"],
  },
  {
    name: "synod-flexible-quorums",
    options: { quorums: { prepare: 1, accept: 3 } },
    budgets: { "propose a": 1, "propose b": 1 },
    lost: new RegExp(`${results}|refused`),
    situations: ["ballot adopts another node's value", "value is chosen in two ballots"],
  },
].map(synodScope);

const scope = scopesOf({ createCore: (...parts) => new PaxosCore(...parts), codec: Message });

// Raft's small scopes cover phase 2, which both protocols share.
export const small = [
  ...smallSynods,
  scope("voter-crashes"),
  scope("stale-log", {
    budgets: { "campaign a": 1, "crash a": 1, "stall a": 1 },
    lost: /heartbeat|a>b|b>a/,
    situations: [
      "candidate borrows entries",
      "stored entry is replaced",
      "entry is committed",
      "crash loses a write",
    ],
  }),
];

export const large = [
  ...largeSynods,
  ...[
    "two-candidates",
    "replication",
    "stale-read",
    "figure-8",
    "member-change",
    "late-snapshot",
    "hand-over",
    "takeover",
  ].map((name) => scope(name)),
];
