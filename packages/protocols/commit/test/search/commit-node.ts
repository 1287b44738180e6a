import { demand } from "@coterie/test-support/search/search";
import { SearchedNode } from "@coterie/test-support/search/searched-node";
import { transactionId } from "../../src/core/transaction-id.ts";
import { newCore } from "../support/core.ts";
import { Log } from "../support/core-network.ts";

const operations = 2;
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
  /** The remaining fields are the node's history, which only the checks use. */
  votes = [];
  /** The outcomes that the caller got. */
  outcomes = [];
  /** Whether the node has crashed, timed out or refused. */
  hasFailed = false;

  constructor(id, setup) {
    super(id);
    this.setup = setup;
    const log =
      { paxos: "log.acceptors", replicated: `${setup.run ?? "log"}.replicas` }[setup.termination] ?? "log";
    this.transaction = transactionId({ node: "a", log, startedAt: 1_000, serial: 1_000 });
  }

  open(more = {}) {
    const { log, starts, setup } = this;
    const { termination, acceptors, voters = "", shared, recoversAgain } = setup;
    this.done = 0;
    const options = {
      ...{ termination, acceptors: termination === "paxos" ? [...acceptors] : [], voters: [...voters] },
      ...{ promises: [...log.promises.values()], heuristics: [...log.heuristics.values()] },
      shared: new Set([shared, recoversAgain].includes(this.id) ? ["store"] : []),
      ...{ log: log.name, createdAt: log.createdAt, hasCommitted: (id) => log.hasCommitted(id) },
      ...{ incarnation: starts, firstSerial: starts * 1_000, horizon: log.horizon },
      ...{ undelivered: [...log.commits.values()], memberships: [...log.memberships.values()] },
    };
    return newCore(this.id, { ...options, ...more }, this.now);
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
  }

  perform(effect) {
    if (effect.type === "decided") this.core.coordinator.decided(effect.transaction, this.now);
    else if (effect.type === "ended") this.tell(effect.ending);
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
    if (type === "recover") {
      const prepared = this.state === "prepared" ? [{ transaction, participants: this.peers }] : [];
      return participants.recovered("store", prepared, this.now);
    }
    if (type === "prepare") return participants.prepared("store", transaction, this.vote(peers), this.now);
    const state = type === "commit" ? "committed" : "aborted";
    demand(type === "abort" || this.state !== undefined, "AC3: a participant commits without its vote");
    demand([undefined, "prepared", state].includes(this.state), "AC2: a participant reverses its decision");
    // A participant that has only read has nothing to undo.
    if (!this.votes.includes("read-only")) this.state = state;
    participants.followed("store", transaction, this.now);
  }

  vote(peers) {
    demand(this.starts === 1 && this.done === operations, "a participant prepares a part of its work");
    this.votes = [...this.votes, this.intention];
    if (this.intention === "yes") [this.state, this.peers] = ["prepared", peers];
    this.hasFailed ||= this.intention === "no";
    return this.intention === "no" ? { reason: "refused", conflict: false } : this.intention;
  }

  actions() {
    const actions = super.actions();
    const isSite = this.setup.sites.includes(this.id);
    if (this.core.deadline < Number.POSITIVE_INFINITY) actions.push({ name: "suspect", kind: "suspect" });
    if (this.core.coordinator.size > 0 && this.starts === 1) actions.push({ name: "giveUp", kind: "giveUp" });
    if (isSite && this.starts > 1 && this.state === undefined) actions.push({ name: "work", kind: "work" });
    if (isSite && this.votes.length === 0 && this.state === undefined && this.intention === "yes")
      actions.push({ name: "intend no", kind: "refuse" }, { name: "intend read-only", kind: "readOnly" });
    return actions;
  }

  /** Two timeouts in a row. After the second, a prepared participant turns to the other nodes. */
  suspect() {
    this.timeout();
    if (this.core.deadline < Number.POSITIVE_INFINITY) this.timeout();
  }

  intend(vote) {
    this.intention = vote;
  }

  /** Carries out an operation. After a restart, this is a late duplicate from a release up to 0.5.0, which names no incarnation. */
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
    const ending = this.core.coordinator.giveUp(this.transaction, "timeout");
    if (ending !== undefined) this.tell(ending);
  }

  view() {
    const { id, state, votes, outcomes, hasFailed, starts, log, pending } = this;
    const disk = { commits: log.commits.size, membership: log.memberships.get(this.transaction) };
    const open = this.core.coordinator.size;
    return { id, state, votes, outcomes, hasFailed, starts, disk, open, pending: pending.length };
  }
}
