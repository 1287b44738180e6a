// Small scopes for the inputs that member-scopes.ts leaves out. Raft and Multi-Paxos search all of them.
import { CalledNode } from "./called-node.ts";
import * as first from "./first-states.ts";
import { folderScopes } from "./folder-scopes.ts";
import { memberScope } from "./member-scope.ts";
import { readScopes } from "./read-scopes.ts";

const apart = /heartbeat|a>b|b>a/;
const withoutB = /heartbeat|b>|>b/;
const leases = { options: { leaseReads: true } };

const scopes = {
  ...readScopes,
  ...folderScopes,
  "crowded-follower": {
    prepare: first.uncommittedEntry,
    budgets: { "campaign b": 1, "crowd c": 1, "relieve c": 1 },
    lost: apart,
    situations: ["leader changes", "request outlasts its term"],
  },
  "crowded-disk": {
    prepare: first.uncommittedEntry,
    budgets: { "crowd c": 1, "relieve c": 1, "stall c": 1, "crash c": 1 },
    lost: withoutB,
    situations: ["command is committed"],
  },
  "crowded-leader": {
    prepare: first.requestPutOff("crowd"),
    budgets: { "relieve a": 1, "crowd c": 1, "withdraw c": 1, "stall a": 1 },
    lost: /heartbeatResponse|b>|>b/,
    situations: ["request outlasts its term", "command is committed"],
  },
  "held-request": {
    prepare: first.requestPutOff("hold"),
    budgets: { "release a": 1, "hold a": 1, "crowd c": 1, "withdraw c": 1, "stall a": 1 },
    lost: /heartbeatResponse|b>|>b/,
    situations: ["request outlasts its term", "command is committed"],
  },
  "closing-leader": {
    prepare: first.stableLeader,
    budgets: { "propose c": 1, "refuseForwarded a": 1, "stall a": 1 },
    lost: /heartbeat|b>|>b/,
    situations: ["command is committed"],
  },
  "forwarded-again": {
    prepare: first.stableLeader,
    budgets: { "propose c": 1, "timeout c": 1, "withdraw c": 1, "stall c": 1 },
    lost: /heartbeat|vote|poll|b>|>b/,
    situations: ["forwarding timer", "command is committed"],
  },
  "withdrawn-command": {
    prepare: first.stableLeader,
    budgets: { "propose c": 1, "withdraw c": 1, "elect b": 1 },
    lost: /heartbeat|a>b|b>a|>a.*append/,
    situations: ["leader changes", "command is withdrawn"],
  },
  "forwarded-read": {
    prepare: first.unknownCommit,
    budgets: { "read c": 1, "forgetRead c": 1, "stall c": 1 },
    lost: /a>|>a/,
    situations: ["read is served"],
  },
  "read-without-leader": {
    prepare: first.unknownCommit,
    budgets: { "read c": 1, "timeout c": 1, "stall bc": 1 },
    lost: /heartbeat|vote|poll|a>|>a/,
    situations: ["read timer"],
  },
  "first-lease": {
    setup: leases,
    prepare: first.unknownCommit,
    budgets: { "localRead bc": 1, "timeout b": 1 },
    lost: /a>|>a/,
    situations: ["lease serves a read", "state is fresh"],
  },
  "last-lease": {
    setup: leases,
    prepare: first.handedOver,
    budgets: { "localRead a": 1, "stall a": 1 },
    lost: /heartbeat/,
    situations: ["two leaders at once"],
  },
  "slow-successor": {
    prepare: first.stableLeader,
    budgets: { "handOver a": 1, "oversleep a": 1, "stall c": 1 },
    lost: /heartbeat|append|b>|>b/,
    situations: ["leader changes", "handover timer"],
  },
  "refused-hand-over": {
    setup: { optionsOf: { c: { isWitness: true } } },
    prepare: first.stableLeader,
    budgets: { "handOver a": 1, "elect b": 1 },
    lost: /heartbeat|append|a>b|b>a/,
    situations: ["leader changes"],
  },
  "early-campaign": {
    prepare: first.stableLeader,
    budgets: { "suspect b": 1, "timeout b": 2, "stall b": 1 },
    lost: /heartbeat|append|a>|>a/,
    situations: ["hint timer", "leader changes"],
  },
  "postponed-campaign": {
    setup: leases,
    prepare: first.stableLeader,
    budgets: { "elect b": 1, "timeout b": 1, "oversleep c": 1 },
    lost: /heartbeat|append|a>|>a/,
    situations: ["postponed campaign timer", "leader changes"],
  },
  "quiet-group": {
    setup: { options: { quiescence: { afterMs: 1 } } },
    prepare: first.quietGroup,
    budgets: { "peer ab": 1, "timeout b": 1 },
    lost: apart,
    situations: ["quiet member gets news", "leader changes"],
  },
  "kept-awake": {
    setup: { options: { quiescence: { afterMs: 1 } } },
    prepare: first.quietGroup,
    budgets: { "keepAwake bc": 2, "timeout b": 1 },
    lost: /heartbeat|a>|>a/,
    situations: ["quiet member is kept awake", "leader changes"],
  },
  "read-during-write": {
    setup: leases,
    prepare: first.stableLeader,
    budgets: { "propose a": 1, "stall a": 1, "localRead a": 1, "read ac": 1 },
    lost: /append|b>|>b/,
    situations: ["read is served", "lease serves a read"],
  },
  "slow-candidate": {
    budgets: { "campaign a": 1, "timeout a": 1, "stall a": 1 },
    lost: /heartbeat|append|b>|>b/,
    situations: [],
  },
  "late-notice": {
    setup: { appliesSlowly: true },
    prepare: first.quickWrites,
    budgets: { "propose a": 1, "timeout a": 1, "stall a": 1 },
    lost: /heartbeatResponse|b>|>b/,
    situations: ["commit notice timer"],
  },
  "explicit-leave": {
    setup: { changes: ["c"], explicitLeave: true },
    prepare: first.stableLeader,
    budgets: { "change a": 1, "leaveJoint a": 1, "stall a": 1 },
    lost: /heartbeat|rollCall|timeoutNow|b>|>b/,
    situations: ["joint configuration is left"],
  },
  probes: {
    prepare: first.stableLeader,
    budgets: { "inspect a": 1, "propose a": 1, "stall a": 1 },
    lost: /b>|>b/,
    situations: ["command is committed"],
  },
  "slow-fetch": {
    setup: { options: { logCacheBytes: 1 } },
    prepare: first.figure8,
    budgets: { "campaign b": 1, "stall a": 1 },
    lost: /heartbeat|a>b|b>a|b>c.*append/,
    situations: ["entry is committed"],
  },
  compaction: {
    setup: { appliesSlowly: true },
    prepare: first.stableLeader,
    budgets: { "propose a": 1, "trim a": 1, "compact a": 1, "stall a": 1, "crash a": 1 },
    lost: withoutB,
    situations: ["command is committed", "crash loses a write"],
  },
  "end-of-transfer": {
    setup: { appliesSlowly: true },
    prepare: first.snapshotInFlight,
    budgets: { "propose a": 1, endTransfer: 1, failTransfer: 1, "stall ac": 1 },
    lost: withoutB,
    situations: ["snapshot replaces a log", "command is committed"],
  },
  "rival-log": {
    prepare: first.shortSnapshot,
    budgets: { "stall a": 1, "crash a": 1 },
    lost: /heartbeat|c>|>c/,
    situations: ["snapshot replaces a log", "crash loses a write"],
  },
  "other-founders": {
    setup: { firstMembersOf: { a: "one", b: "other", c: "one" }, options: { marksFolder: false } },
    budgets: { "campaign a": 1, "campaign b": 1, "stall a": 1 },
    lost: /heartbeat|append/,
    situations: [],
  },
};

export const inputScopes = (protocol) =>
  Object.entries(scopes).map(([name, scope]) => memberScope(protocol, { name, Node: CalledNode, ...scope }));
