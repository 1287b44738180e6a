import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";
import { deployments } from "./planted-deployments.ts";
import { firstMembers } from "./planted-first-members.ts";
import { folders } from "./planted-folders.ts";
import { groups } from "./planted-groups.ts";
import { histories } from "./planted-histories.ts";
import { lifecycle } from "./planted-lifecycle.ts";
import { onDisk } from "./planted-on-disk.ts";
import { quorums } from "./planted-quorums.ts";
import { roles, rolesNotFoundYet } from "./planted-roles.ts";

const votes: readonly PlantedBug[] = [
  bug(
    "vote-twice",
    "grants a vote to everyone who asks in a term",
    "core/election.ts",
    {
      find: "hasVotedFor(s, from) ||",
      replace: "true ||",
    },
    20,
    "raft-elections",
  ),
  bug(
    "vote-forgotten",
    "does not persist term and vote",
    "../../../foundation/replication/src/core/member-state.ts",
    {
      find: "this.askerMark : undefined;\n    this.persistence.stateChanged();",
      replace: "this.askerMark : undefined;",
    },
    40,
    "raft-elections",
  ),
  bug(
    "vote-before-sync",
    "sends votes before term and vote are durable",
    "../../../foundation/replication/src/core/member-state.ts",
    { find: "if (this.persistence.stateIsDurable) this.outbox", replace: "if (true) this.outbox" },
    300,
    "raft-elections",
  ),
  bug(
    "any-log-may-lead",
    "votes for candidates whose log is behind (§5.4.1)",
    "../../../foundation/log-engine/src/core/log.ts",
    {
      find: "return term > lastTerm || (term === lastTerm && index >= this.lastIndex);",
      replace: "return true;",
    },
    50,
    "raft-elections",
  ),
  bug(
    "late-votes-count",
    "counts votes that were given in an earlier term",
    "../../../foundation/replication/src/core/leader-core.ts",
    {
      find: "if (term < s.term) return this.#answerStale(from, body);",
      replace: 'if (term < s.term && body.$case !== "voteResponse") return this.#answerStale(from, body);',
    },
    40,
    "raft-elections",
  ),
];

const replication: readonly PlantedBug[] = [
  bug(
    "reply-before-sync",
    "acknowledges entries before they are durable",
    "../../../foundation/replication/src/core/member-state.ts",
    {
      find: "if (index <= this.persistence.stable) return this.send(to, body);",
      replace: "if (true) return this.send(to, body);",
    },
    20,
  ),
  bug(
    "leader-counts-unsynced",
    "counts the leader's own entries before they are durable",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "voter === s.id ? s.persistence.stable :",
      replace: "voter === s.id ? s.log.lastIndex :",
    },
    20,
  ),
  bug(
    "no-consistency-check",
    "appends entries without checking the entry before them (§5.3)",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "if (s.log.term(prevLogIndex) !== prevLogTerm) {",
      replace: "if (s.log.term(prevLogIndex) === undefined) {",
    },
    150,
  ),
  bug(
    "truncate-always",
    "truncates the log on every append, not only at a conflict",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "if (term === entry.term) continue;",
      replace: "if (term === entry.term && entry.index <= s.commit) continue;",
    },
    20,
  ),
  bug(
    "conflict-kept",
    "keeps its own entry instead of a conflicting one of the leader, and acknowledges it",
    "../../../foundation/replication/src/core/replication/replication.ts",
    { find: "if (term === entry.term) continue;", replace: "if (term !== undefined) continue;" },
    40,
    "raft-elections",
  ),
  bug(
    "acknowledge-end-of-log",
    "acknowledges its whole log, not what the request verified",
    "../../../foundation/replication/src/core/replication/replication.ts",
    { find: "  accept(verified);", replace: "  accept(s.log.lastIndex);" },
    0,
  ),
  bug(
    "old-leader-heard",
    "accepts appends of leaders of earlier terms",
    "../../../foundation/replication/src/core/leader-core.ts",
    {
      find: "if (term < s.term) return this.#answerStale(from, body);",
      replace: 'if (term < s.term && body.$case !== "appendRequest") return this.#answerStale(from, body);',
    },
    50,
  ),
];

const commitment: readonly PlantedBug[] = [
  bug(
    "commit-older-term",
    "commits an entry of an earlier term by counting (§5.4.2, figure 8)",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "if (index <= s.commit || s.log.term(index) !== s.term) return;",
      replace: "if (index <= s.commit) return;",
    },
    600,
    "raft-elections",
  ),
  bug(
    "commit-beyond-verified",
    "commits up to the end of its log, before a request has verified it",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "if (s.log.term(prevLogIndex) !== prevLogTerm) {",
      replace:
        "s.commitTo(Math.min(leaderCommit, s.log.lastIndex));\n  if (s.log.term(prevLogIndex) !== prevLogTerm) {",
    },
    60,
    "raft-elections",
  ),
  bug(
    "commit-end-of-log",
    "commits up to the end of its log, not of what the request verified",
    "../../../foundation/replication/src/core/replication/replication.ts",
    {
      find: "s.commitTo(Math.min(leaderCommit, verified));",
      replace: "s.commitTo(Math.min(leaderCommit, s.log.lastIndex));",
    },
    0,
  ),
];

const reads: readonly PlantedBug[] = [
  bug(
    "read-without-quorum",
    "answers reads without confirming that it still leads",
    "../../../foundation/replication/src/core/reads/reads.ts",
    {
      find: "voter === s.id ? s.reads.round : (s.progress.get(voter)?.round ?? 0)",
      replace: "s.reads.round",
    },
    150,
  ),
];

const proposals: readonly PlantedBug[] = [
  bug(
    "forwarded-twice",
    "appends a forwarded command again when the request comes again",
    "../../../foundation/replication/src/core/proposals/proposals.ts",
    {
      find: "if (sequence + i !== taken.next) continue;",
      replace: "if (sequence + i > taken.next) continue;",
    },
    50,
  ),
];

const snapshots: readonly PlantedBug[] = [
  bug(
    "snapshot-cuts-acknowledged",
    "removes acknowledged entries after a snapshot (§7)",
    "../../../foundation/replication/src/core/snapshots/snapshot-transfer.ts",
    { find: "if (s.log.term(meta.index) === meta.term) {", replace: "if (false) {" },
    3_000,
    "raft-elections",
  ),
  bug(
    "compacts-too-much",
    "compacts entries that are in no durable snapshot",
    "../../../foundation/replication/src/core/snapshots/compaction.ts",
    {
      find: "Math.min(index, s.lastApplied.index, s.persistence.stable)",
      replace: "Math.min(s.lastApplied.index, s.persistence.stable)",
    },
    20,
  ),
  bug(
    "snapshot-claims-more",
    "labels a snapshot with an index that its state has not reached",
    "../../../foundation/log-engine/src/snapshots/policy.ts",
    {
      find: "    return { index, term, time, configuration",
      replace: "    return { index: index + 1, term, time, configuration",
    },
    150,
  ),
  bug(
    "snapshot-without-sessions",
    "leaves the session table out of snapshots (thesis §6.3)",
    "../../../foundation/state-machine/src/replica.ts",
    { find: "const sessions = this.#sessions.save();", replace: "const sessions = new Sessions().save();" },
    150,
  ),
  bug(
    "snapshot-sorts-sessions",
    "stores the sessions in a snapshot by id, so that members end different ones",
    "../../../foundation/state-machine/src/sessions/sessions.ts",
    {
      find: "  sessions: [...this.#sessions],",
      replace: "  sessions: [...this.#sessions].sort(([a], [b]) => a - b),",
    },
    40,
    "raft-contract",
  ),
  bug(
    "apply-during-restore",
    "applies entries to a state that is being replaced",
    "../../../foundation/replication/src/core/snapshots/snapshot-transfer.ts",
    { find: "    s.applying = true;\n", replace: "" },
    200,
    "raft-members",
  ),
  bug(
    "rival-log-kept",
    "keeps a longer rival log after a crash between a received snapshot and its journal record",
    "../../../foundation/log-engine/src/core/recovery.ts",
    { find: "log.term(snapshot.index) !== snapshot.term;", replace: "log.lastIndex < snapshot.index;" },
    40,
    "raft-folders",
  ),
  bug(
    "replay-keeps-overwritten",
    "keeps entries on restart that later ones in the journal replaced",
    "../../../foundation/log-engine/src/core/recovery.ts",
    {
      find: "    const log = this.#log;\n    if (at.index <= log.lastIndex ||",
      replace:
        "    const log = this.#log;\n    if (log.term(at.index) !== undefined && at.index > log.base.index) return;\n    if (at.index <= log.lastIndex ||",
    },
    100,
  ),
];

const all: readonly PlantedBug[] = [
  ...votes,
  ...replication,
  ...commitment,
  ...reads,
  ...proposals,
  ...snapshots,
  ...roles,
  ...groups,
  ...onDisk,
  ...quorums,
  ...firstMembers,
  ...lifecycle,
  ...deployments,
  ...folders,
  ...histories,
];

/** Bugs that runs do not find reliably. */
const elusive: ReadonlySet<string> = new Set([
  // These two have no effect as long as leaders find the exact place where the logs differ, because the first request
  // that a follower accepts in a term then removes everything after that place. They would matter with a leader that
  // goes back further, as Raft allows.
  "acknowledge-end-of-log",
  "commit-end-of-log",
  // Found once, with seed 658 of raft-elections. An old leader's snapshot must arrive just after a new one's entries.
  "snapshot-cuts-acknowledged",
  // A survivor must be recovered in the middle of a transfer, and the old leader must run until the transfer ends.
  "installs-an-abandoned-snapshot",
]);

/** Bugs that a simulation must find, each within a number of seeds. */
export const planted: readonly PlantedBug[] = all.filter(({ name }) => !elusive.has(name));

/** Bugs that no simulation is sure to find. */
export const notFoundYet: readonly PlantedBug[] = [
  ...all.filter(({ name }) => elusive.has(name)),
  ...rolesNotFoundYet,
];
