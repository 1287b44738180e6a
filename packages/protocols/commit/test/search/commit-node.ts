import { demand } from "@coterie/test-support/search/search";
import { SearchedNode } from "@coterie/test-support/search/searched-node";
import { mayBeForgotten } from "../../src/core/recent-commits.ts";
import { transactionId } from "../../src/core/transaction-id.ts";
import { hearAcceptors, newCore } from "../support/core.ts";
import { Log } from "../support/core-network.ts";

const operations = 2;
const membershipsMax = 2;
/** Shorter than two resend intervals of `newCore`, so that a participant that has not voted aborts at its second timeout. */
export const leaseMs = 150;

/** A node of `createCoordinator` with one participant. Node `a` coordinates one transaction. */
export class CommitNode extends SearchedNode {
  log = new Log();
  /** The participant's durable state: `prepared`, `committed` or `aborted`, and the peers that it stored with its vote. */
  state = undefined;
  peers = [];
  /** The operations that the participant has carried out since the node started. */
  done = 0;
  /** How the participant will vote. */
  intention = "yes";
  /** How the participant's next call rejects: `before` or `after` it takes effect. */
  failure = undefined;
  /** Whether a crash of the participant's server can undo its rollback. */
  canUndo = false;
  /** A call that the participant's server still runs, although the node has restarted. */
  orphan = undefined;
  /** The remaining fields are the node's history, which only the checks use. */
  votes = [];
  /** The outcomes that the caller got. */
  outcomes = [];
  /** Whether the node has crashed, timed out or refused. */
  hasFailed = false;
  /** Whether the participant has ever rolled back. */
  hasAborted = false;
  /** The highest leader number that the node has stored, and each attempt that it has made or stored, by its number. */
  elected = 0;
  attempted = {};
  accepted = {};
  discards = 0;
  /** Whether the participant has told the coordinator that no other nodes decide. */
  allowsPresumption = false;

  constructor(id, setup) {
    super(id);
    this.setup = setup;
    const log =
      { paxos: "log.acceptors", replicated: `${setup.run ?? "log"}.replicas` }[setup.termination] ?? "log";
    this.transaction = transactionId({ node: "a", log, startedAt: 1_000, serial: 1_000 });
  }

  open(more = {}) {
    const { log, starts, setup } = this;
    const { termination, voters = "" } = setup;
    this.done = 0;
    const list =
      termination === "paxos" ? [...(log.acceptorsChangedAt > 0 ? setup.newAcceptors : setup.acceptors)] : [];
    if (setup.listsItselfFirst) list.sort((a, b) => Number(b === this.id) - Number(a === this.id));
    const options = {
      ...{ termination, acceptors: list, voters: [...voters] },
      ...{ promises: [...log.promises.values()], heuristics: [...log.heuristics.values()] },
      shared: new Set(this.recoversAgain ? ["store"] : []),
      ...{ log: log.name, createdAt: log.createdAt, hasCommitted: (id) => log.hasCommitted(id) },
      sharedData: new Set(setup.shared ? ["store"] : []),
      acceptorsChangedAt: log.acceptorsChangedAt,
      mayBeForgotten: (id, asker) => mayBeForgotten(log.recent, id, asker),
      ...{ incarnation: starts, firstSerial: starts * 1_000, horizon: log.horizon, membershipsMax },
      ...{ undelivered: [...log.commits.values()], memberships: [...log.memberships.values()] },
    };
    const core = newCore(this.id, { ...options, ...more }, this.now);
    if (this.id === "a" && starts === 1 && !setup.asksAcceptors) hearAcceptors(core, [...list, ...voters]);
    return core;
  }

  restart() {
    this.hasFailed = this.starts > 0;
    this.reach("crash loses a write", this.pending.length > 0);
    this.reach("participant recovers its vote", this.state === "prepared");
    this.reach("coordinator recovers its decision", this.log.commits.size > 0);
    super.restart();
  }

  timeout() {
    this.hasFailed = true;
    super.timeout();
  }

  store(records) {
    for (const record of records) this.log.write(record);
    for (const { $case, value } of records.map(({ kind }) => kind)) {
      if ($case !== "membership" || value.decided) continue;
      const { elected, attempt, commit } = value.standing;
      this.elected = Math.max(this.elected, elected);
      if (attempt > 0) this.accepted = { [attempt]: { commit, unsure: value.unsure }, ...this.accepted };
    }
  }

  /** No message names a number above its sender's stored one. */
  sending({ transaction, unsure, kind: { $case, value } }) {
    this.allowsPresumption ||= $case === "yes" && value && !unsure;
    const { elected = 0, attempt = 0 } = this.log.memberships.get(transaction)?.standing ?? {};
    const named = { standing: value.elected, attempt: value.number, attempted: value }[$case];
    // `elect` only asks: its number is of no use before its leader has stored it. Attempt 1 belongs to the process that began
    // the transaction, and always commits. A leader of the synchronous form takes its slow disk for a crashed member.
    const isExcused = $case === "attempt" && (named === 1 || this.setup.termination === "skeen-synchronous");
    demand(isExcused || !(named > elected), `${$case} names a leader that its sender has not stored`);
    const accepted = { standing: value.attempt, attempted: value }[$case];
    demand(!(accepted > attempt), `${$case} names an attempt that its sender has not stored`);
    if ($case !== "attempt") return;
    demand(this.attempted[named] !== !value.commit, "a leader attempts both decisions with one number");
    this.attempted = { ...this.attempted, [named]: value.commit };
  }

  perform(effect) {
    if (effect.type === "decided") this.core.coordinator.decided(effect.transaction, this.now);
    else if (effect.type === "ended") this.tell(effect.ending);
    else if (effect.type === "tell-age") this.core.decisions.tellAge(effect.asker, effect.transaction, 0);
    // Members may have discarded the transaction. AC5 checks that it ends if they have not.
    else if (effect.type === "unanswerable" && effect.cause === "unknown") return;
    else if (effect.type !== "task") throw new Error(`unexpected effect ${effect.type}`);
    // Like `TaskRunner`, which ignores a task while another for the same transaction is running.
    else if (
      !this.pending.some((job) => job.effect.task && job.effect.task.transaction === effect.task.transaction)
    )
      this.begin("task", effect);
  }

  tell({ status }) {
    if (status !== "in-doubt" && !this.outcomes.includes(status)) this.outcomes = [...this.outcomes, status];
  }

  complete(effect) {
    if (effect.type !== "task") return super.complete(effect);
    const { type, transaction = this.transaction, participants: peers } = effect.task;
    const { participants } = this.core;
    const { failure } = this;
    this.failure = undefined;
    this.reach(`${type} rejects ${failure} its effect`, failure !== undefined);
    if (type === "recover") {
      const prepared = this.state === "prepared" ? [{ transaction, participants: this.peers }] : [];
      return failure ?? participants.recovered("store", prepared, this.now);
    }
    if (type === "prepare")
      return participants.prepared("store", transaction, this.vote(peers, failure), this.now);
    if (failure !== "before") this.end(type);
    if (failure === undefined) participants.followed("store", transaction, this.now);
    else if (type === "commit") participants.failed("store", transaction);
  }

  /** The participant commits or rolls back. */
  end(type) {
    // A participant that has only read no longer knows the transaction.
    if (this.votes.includes("read-only")) return;
    const state = type === "commit" ? "committed" : "aborted";
    demand(type === "abort" || this.state !== undefined, "AC3: a participant commits without its vote");
    demand([undefined, "prepared", state].includes(this.state), "AC2: a participant reverses its decision");
    this.canUndo ||= type === "abort" && this.state === "prepared" && this.setup.undoesRollbacks;
    this.hasAborted ||= type === "abort";
    this.state = state;
  }

  vote(peers, failure) {
    demand(this.starts === 1 && this.done === operations, "a participant prepares a part of its work");
    const vote = failure === undefined ? this.intention : "no";
    this.votes = [...this.votes, vote];
    if (this.intention === "yes" && failure !== "before") this.prepare(peers);
    this.hasFailed ||= vote === "no";
    return vote === "no" ? { reason: "refused", conflict: false } : vote;
  }

  prepare(peers) {
    [this.state, this.peers] = ["prepared", this.setup.forgetsPeers ? undefined : peers];
  }

  actions() {
    const actions = super.actions();
    const isSite = this.setup.sites.includes(this.id);
    if (this.core.deadline < Number.POSITIVE_INFINITY) actions.push({ name: "suspect", kind: "suspect" });
    if (this.core.coordinator.size > 0 && this.starts === 1) actions.push({ name: "giveUp", kind: "giveUp" });
    if (isSite && this.starts > 1 && this.state === undefined) actions.push({ name: "work", kind: "work" });
    if (isSite && this.votes.length === 0 && this.state === undefined && this.intention === "yes")
      actions.push({ name: "intend no", kind: "refuse" }, { name: "intend read-only", kind: "readOnly" });
    if (isSite && this.failure === undefined)
      actions.push({ name: "fail before", kind: "fail" }, { name: "fail after", kind: "fail" });
    if (this.orphan !== undefined) actions.push({ name: "finishOrphan" });
    else if (this.runningCall() !== undefined) actions.push({ name: "crashInCall", kind: "crashInCall" });
    if (this.canUndo && this.state === "aborted")
      actions.push({ name: "undoRollback", kind: "undoRollback" });
    return [
      ...actions,
      { name: "discard all", kind: "discard" },
      { name: "discard completed", kind: "discard" },
    ];
  }

  fail(when) {
    this.hasFailed = true;
    this.failure = when;
  }

  get recoversAgain() {
    return this.setup.shared === this.id || this.setup.recoversAgain?.includes(this.id) === true;
  }

  /** The first `recover` must list each prepared transaction, unless it is called again. Only then may `prepare` end late. */
  runningCall() {
    const task = this.pending.find(({ lane }) => lane === "task")?.effect.task;
    const types =
      this.recoversAgain && this.intention === "yes" ? ["commit", "abort", "prepare"] : ["commit", "abort"];
    return types.includes(task?.type) ? task : undefined;
  }

  crashInCall() {
    this.orphan = this.runningCall();
    this.restart();
  }

  finishOrphan() {
    const { type, participants } = this.orphan;
    this.orphan = undefined;
    this.reach(`${type} ends after a restart`, this.state === (type === "prepare" ? undefined : "prepared"));
    if (type !== "prepare") this.end(type);
    else if (this.state === undefined) this.prepare(participants);
  }

  /** The participant lists the transaction as prepared again. Unless it recovers again, it has crashed with its node. */
  undoRollback() {
    this.reach("crash undoes a rollback");
    this.state = "prepared";
    if (!this.recoversAgain) this.restart();
  }

  /** So many later transactions are decided that the node discards old decisions, or else only the completed ones. */
  discard(which) {
    const log = this.setup.termination === "paxos" ? "log.acceptors" : "log";
    for (let count = 0; count <= membershipsMax; count++) {
      const serial = ++this.discards;
      const transaction = transactionId({ node: "z", log, startedAt: 1_000 + serial, serial });
      this.receive("z", { transaction, kind: { $case: "outcome", value: false } });
      const followed = { $case: "followed", value: { transactions: [transaction] } };
      if (which === "completed") this.receive("z", { transaction, kind: followed });
    }
  }

  /** Two timeouts in a row. After the second, a prepared participant turns to the other nodes. */
  suspect() {
    this.timeout();
    if (this.core.deadline < Number.POSITIVE_INFINITY) this.timeout();
  }

  intend(vote) {
    this.intention = vote;
  }

  /** Carries out an operation. After a restart, this is a late duplicate, which the core must survive too. */
  work() {
    if (this.core.participants.work("store", this.transaction, leaseMs, this.now)) this.done++;
  }

  /** The coordinator has sent two operations to each site, and asks for the votes. */
  commit() {
    const { coordinator } = this.core;
    const id = coordinator.begin("", 1_000, this.now, this.setup.superior);
    for (const node of this.setup.sites.repeat(operations)) {
      coordinator.enlist(id, { node, name: "store" });
      coordinator.operationDone(id, { node, name: "store" }, 1, false, node === this.setup.shared);
    }
    coordinator.commit(id, this.now);
  }

  giveUp() {
    this.hasFailed = true;
    this.reach("caller gives up during the vote", this.core.coordinator.isVoting(this.transaction));
    const ending = this.core.coordinator.giveUp(this.transaction, "timeout");
    if (ending !== undefined) this.tell(ending);
  }

  view() {
    const { id, state, votes, outcomes, hasFailed, hasAborted, starts, log, pending } = this;
    const { elected, attempted, accepted, allowsPresumption } = this;
    const disk = { commits: log.commits.size, membership: log.memberships.get(this.transaction) };
    return {
      ...{ id, state, votes, outcomes, hasFailed, hasAborted, starts, disk, elected, attempted, accepted },
      ...{
        allowsPresumption,
        hasDiscarded: this.discards > 0,
        open: this.core.coordinator.size,
        pending: pending.length,
      },
    };
  }
}
