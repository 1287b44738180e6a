// The scopes of a log with a leader, by name. Raft and Multi-Paxos each choose from them.
import * as first from "./first-states.ts";
import { memberScope } from "./member-scope.ts";

const oneEntryPerMessage = { options: { messageBytesMax: 1 } };

const scopes = {
  "two-candidates": {
    budgets: { "campaign a": 1, "campaign b": 1 },
    lost: /heartbeat|append/,
    situations: ["two candidates at once", "two leaders at once"],
  },
  "late-votes": {
    budgets: { "campaign a": 2, "campaign b": 1 },
    lost: /heartbeat|append|a>b|b>a/,
    situations: ["two candidates at once", "two leaders at once"],
  },
  "voter-crashes": {
    budgets: { "campaign a": 1, "campaign b": 1, "crash c": 1, "stall c": 1 },
    lost: /heartbeat|append|a>b|b>a/,
    situations: ["two candidates at once", "crash loses a write"],
  },
  hints: {
    prepare: first.stableLeader,
    budgets: { "hint b": 1, "hint c": 1 },
    lost: /heartbeat|append|a>|>a/,
    situations: ["hint begins a pre-vote", "leader changes"],
  },
  replication: {
    prepare: first.stableLeader,
    budgets: { "propose ab": 1, crash: 1, stall: 1 },
    situations: ["command is committed", "crash loses a write", "leader crashes"],
  },
  takeover: {
    prepare: first.uncommittedEntry,
    budgets: { "campaign b": 1 },
    lost: /heartbeatResponse/,
    situations: ["leader changes", "later leader commits an entry", "stored entry is replaced"],
  },
  "stale-log": {
    setup: oneEntryPerMessage,
    prepare: first.staleLog,
    budgets: { "campaign a": 2, "crash a": 1, "stall a": 1 },
    lost: /heartbeat|append|a>b|b>a/,
    situations: ["candidate meets a newer log"],
  },
  "stale-read": {
    prepare: first.staleLeader,
    budgets: { "read ab": 1 },
    // Each duplicate of a follower's request would begin another round of heartbeats.
    lost: /readRequest (?!.*survey)/,
    situations: ["read is served", "two leaders at once"],
  },
  "figure-8": {
    setup: oneEntryPerMessage,
    prepare: first.figure8,
    budgets: { "campaign b": 1 },
    lost: /heartbeat|a>b|b>a/,
    situations: ["later leader commits an entry", "stored entry is replaced"],
  },
  "member-change": {
    setup: { changes: ["a", "b", "ab", "bc"] },
    prepare: first.stableLeader,
    budgets: { "change a": 1, "campaign b": 1 },
    lost: /heartbeat|rollCall/,
    situations: [
      "member change is committed",
      "joint configuration is left",
      "leader is elected in a joint configuration",
    ],
  },
  "member-restarts": {
    setup: { changes: ["b"] },
    prepare: first.stableLeader,
    budgets: { "change a": 1, crash: 1 },
    lost: /heartbeat|rollCall|timeoutNow/,
    situations: ["joint configuration is left", "leader crashes"],
  },
  snapshot: {
    prepare: first.snapshotInFlight,
    budgets: { "propose a": 1, endTransfer: 1, "crash c": 1, "stall c": 1 },
    lost: /a>b|heartbeat/,
    situations: ["snapshot replaces a log", "command is committed", "crash loses a write"],
  },
  "late-snapshot": {
    prepare: first.lateSnapshot,
    budgets: { "crash c": 1 },
    lost: /a>|>a/,
    situations: ["snapshot replaces a log", "entry is committed"],
  },
  "any-candidates": {
    budgets: { campaign: 2, crash: 1 },
    lost: /heartbeat|append/,
    situations: ["two candidates at once", "two leaders at once", "leader crashes"],
  },
  "takeover-and-crash": {
    prepare: first.uncommittedEntry,
    budgets: { "campaign bc": 1, crash: 1 },
    lost: /heartbeatResponse/,
    situations: [
      "leader changes",
      "leader crashes",
      "later leader commits an entry",
      "stored entry is replaced",
    ],
  },
  "hand-over": {
    prepare: first.stableLeader,
    budgets: { "propose a": 1, "handOver a": 1 },
    lost: /heartbeatResponse/,
    situations: ["leader changes", "command is committed"],
  },
  "member-change-and-crash": {
    setup: { changes: ["a", "b", "ab", "bc"] },
    prepare: first.stableLeader,
    budgets: { "change a": 1, campaign: 1, crash: 1 },
    lost: /heartbeat|rollCall/,
    situations: [
      "joint configuration is left",
      "leader is elected in a joint configuration",
      "leader crashes",
    ],
  },
  "new-member": {
    nodes: "abcd",
    setup: { changes: ["abd"] },
    prepare: first.heardNewcomer,
    budgets: { "change a": 1, "campaign b": 1 },
    lost: /heartbeat|>c|c>/,
    situations: ["member change is committed", "joint configuration is left"],
  },
  "commit-quorum": {
    setup: { commitQuorum: 1, changes: ["ab"] },
    prepare: first.stableLeader,
    budgets: { "change a": 1, "campaign b": 1 },
    lost: /heartbeat|rollCall/,
    situations: ["member change is committed", "joint configuration is left"],
  },
};

/** Returns a function that creates the named scope for this protocol. Its second argument replaces parts of the scope. */
export function scopesOf(protocol) {
  return (name, changes) => memberScope(protocol, { name, ...scopes[name], ...changes });
}
