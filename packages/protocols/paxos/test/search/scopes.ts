import { CalledNode, timers } from "@coterie/consensus-suites/test/search/called-node";
import { inputScopes } from "@coterie/consensus-suites/test/search/input-scopes";
import { scopesOf } from "@coterie/consensus-suites/test/search/member-scopes";
import { memberWalks } from "@coterie/consensus-suites/test/search/member-walks";
import { InputCoverage } from "@coterie/test-support/search/inputs";
import { ballotStep } from "../../src/core/log/ballots.ts";
import { PaxosCore } from "../../src/core/log/paxos-core.ts";
import { SynodCore } from "../../src/core/synod/synod-core.ts";
import { Message } from "../../src/gen/paxos.ts";
import { SynodMessage } from "../../src/gen/synod.ts";
import { smallFolderScopes } from "./synod-folder-scopes.ts";
import { synodScope, synodWalks } from "./synod-scope.ts";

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
  {
    name: "synod-inquiry",
    budgets: { "propose a": 1, "learn c": 1, "stall b": 1 },
    lost: /chosen/,
    situations: ["all nodes learn"],
  },
  {
    name: "synod-slow-learner",
    budgets: { "propose a": 1, "learn c": 1, "timeout c": 1, "stall c": 1, "crash c": 1 },
    lost: /b>|>b/,
    situations: ["crash loses a write"],
  },
  {
    name: "synod-suggestion",
    options: { distinguished: "a" },
    budgets: { "propose a": 1, "propose c": 1, "timeout c": 1, "stall a": 1 },
    lost: /b>|>b|accepted {/,
    situations: ["ballot adopts another node's value"],
  },
].map(synodScope);
smallSynods.push(...smallFolderScopes);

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

const protocol = { createCore: (...parts) => new PaxosCore(...parts), codec: Message };
const scope = scopesOf(protocol);

/** Links without measurements. Only a candidate that has links reminds its voters. */
const links = {
  roundTripMs() {},
  timeoutMs() {},
  isOverdue() {},
  status() {},
  windowBytes() {},
  messageBytes() {},
};

// Raft's small scopes cover phase 2, which both protocols share.
const smallLogs = [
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
  scope("stale-log", {
    name: "slow-loan",
    Node: CalledNode,
    setup: { options: { links, logCacheBytes: 1 } },
    budgets: { "campaign a": 1, "timeout a": 1, "stall c": 1 },
    lost: /heartbeat|append|b>|>b/,
    situations: ["reminder timer", "leader changes"],
  }),
  ...inputScopes(protocol),
];

export const small = [...smallSynods, ...smallLogs];

export const cores = {
  "the synod": new InputCoverage({ classes: [SynodCore], codec: SynodMessage }, smallSynods),
  "Multi-Paxos": new InputCoverage(
    { classes: [PaxosCore], codec: Message, timers: [...timers, "reminder timer"] },
    smallLogs,
  ),
};

export const walks = [
  memberWalks("paxos-walks", { ...protocol, termStep: ballotStep }, ["candidate borrows entries"]),
  synodWalks,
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
