import type { NodeId } from "@coterie/ports";
import type { Heuristic, Message, Prepare, Refusal } from "../../gen/commit.ts";
import { Alarm, Backoff, intervalOf, type Pace } from "../alarm.ts";
import type { Arbiters } from "../arbiters.ts";
import type { CommitEffect, DoubtCause, Observe, Task } from "../effects.ts";
import type { LogAge } from "../log-age.ts";
import { setLimited } from "../maps.ts";
import {
  arbiterOf,
  isTakeover,
  originOf,
  type Site,
  siteKey,
  startOf,
  type TransactionId,
} from "../transaction-id.ts";
import { type Branch, type BranchOutcome, keyOf, transactionOf } from "./branches.ts";
import { ParticipantMessages } from "./participant-messages.ts";

export interface ParticipantsCoreOptions extends LogAge, Pace {
  /** Identifies this start of the node. Work that was not prepared before the last restart is lost. */
  readonly incarnation: number;
  readonly names: readonly string[];
  /** Participants whose `recover` may leave out a prepared transaction, and is therefore called repeatedly. */
  readonly shared: ReadonlySet<string>;
  /** Those of them whose transactions may have prepared through another node. */
  readonly sharedData: ReadonlySet<string>;
  /** Those whose `recover` returns a transaction for as long as it is prepared in this node's replica. */
  readonly replicated?: ReadonlySet<string>;
  /** Number of ended transactions to remember, so that late messages have no effect. */
  readonly rememberedMax: number;
  /** The nodes that decide in place of the coordinator. */
  readonly arbiters: Arbiters;
  readonly observe: Observe;
  /** Operators' decisions that have not been compared with the coordinator's decisions yet. */
  readonly heuristics: readonly Heuristic[];
}

/** An in-doubt transaction: the participant has prepared and waits for the decision. */
export interface InDoubt {
  readonly transaction: TransactionId;
  readonly participant: string;
  /** The node of the coordinator, which knows the decision. */
  readonly coordinator: NodeId;
  /** Time on the node's monotonic clock. */
  readonly since: number;
  /** The operator's decision, if there was one. */
  readonly forcedTo?: "commit" | "abort" | undefined;
}

/** The participants' side of atomic commit on one node: the state of each transaction, but not its data. */
export class ParticipantsCore {
  readonly #options: ParticipantsCoreOptions;
  readonly #emit: (effect: CommitEffect) => void;
  readonly #branches: Map<string, Branch> = new Map();
  /** The latest outcomes at this node's participants, so that late messages have no effect. */
  readonly #outcomes: Map<string, BranchOutcome> = new Map();
  /** How many outcomes were recorded, and the latest start of a transaction whose outcome was discarded. */
  #endings = 0;
  #horizon = Number.NEGATIVE_INFINITY;
  readonly #messages: ParticipantMessages;
  /** Participants that have not recovered yet, and therefore receive no messages. */
  readonly #recovering: Map<string, Backoff> = new Map();
  /** The result of each replicated participant's last `recover`. */
  readonly #listed: Map<string, readonly TransactionId[]> = new Map();
  /** When `recover` is next called for shared participants. */
  #recoverAt = Number.POSITIVE_INFINITY;
  readonly #alarm: Alarm = new Alarm();

  constructor(options: ParticipantsCoreOptions, emit: (effect: CommitEffect) => void, now: number) {
    this.#options = options;
    this.#emit = emit;
    this.#messages = new ParticipantMessages(options, emit);
    for (const name of options.names) {
      const backoff = new Backoff(intervalOf(options), now);
      this.#recovering.set(name, backoff);
      this.#alarm.by(backoff.at);
      this.#task(name, { type: "recover" });
    }
    if (options.shared.size > 0) this.#scheduleRecovery(now);
  }

  #scheduleRecovery(now: number): void {
    this.#recoverAt = now + recoverEvery * this.#options.resendIntervalMs;
    this.#alarm.by(this.#recoverAt);
  }

  get deadline(): number {
    return this.#alarm.at;
  }

  isReady(name: string): boolean {
    return this.#options.names.includes(name) && !this.#recovering.has(name);
  }

  /** `lockedOnly` leaves out the transactions whose participant has carried out an operator's decision. */
  *inDoubt(lockedOnly: boolean = false): Iterable<InDoubt> {
    for (const { transaction, name, phase, preparedAt, forcedTo } of this.#branches.values())
      if (phase === "prepared" || phase === "forcing" || (phase === "forced" && !lockedOnly))
        yield {
          transaction,
          participant: name,
          coordinator: originOf(transaction)!.node,
          since: preparedAt,
          forcedTo: forcedTo === undefined ? undefined : forcedTo ? "commit" : "abort",
        };
  }

  /** Transactions that have begun but not prepared; aborted when the node stops. */
  *unprepared(): Iterable<{ readonly name: string; readonly transaction: TransactionId }> {
    for (const branch of this.#branches.values()) if (branch.phase === "working") yield branch;
  }

  /** Called when the node closes, so that no further transaction prepares. */
  abandonWork(now: number): void {
    for (const branch of this.#branches.values()) if (branch.phase === "working") this.#abandon(branch, now);
  }

  /** The transactions that may still hold locks at a participant. */
  get unfinished(): TransactionId[] {
    return [...this.#branches.values()].flatMap(({ name, phase, transaction, isUnconfirmed }) =>
      phase === "forced" || isUnconfirmed || isTakeover(name) ? [] : transaction,
    );
  }

  // --- Work ----------------------------------------------------------------------------------------------------------

  /** Called before a participant carries out an operation. Returns false if the transaction has ended at this participant. */
  work(name: string, transaction: TransactionId, leaseMs: number, now: number): boolean {
    if (!this.isReady(name) || originOf(transaction) === undefined) return false;
    if (this.#outcomes.has(keyOf(name, transaction))) return false;
    const branch = this.#branchOf(name, transaction) ?? this.#begin(name, transaction, now);
    if (branch.phase !== "working") return false;
    branch.operations++;
    branch.expiresAt = Math.max(branch.expiresAt, now + leaseMs);
    this.#alarm.by(branch.expiresAt);
    return true;
  }

  get endings(): number {
    return this.#endings;
  }

  /** Whether a transaction may have ended since `endings` had this value, and its outcome may have been discarded again. */
  mayHaveForgotten(transaction: TransactionId, endings: number): boolean {
    return this.#endings - endings > this.#options.rememberedMax && startOf(transaction) <= this.#horizon;
  }

  /** Whether the operation with this number must wait for an earlier one. */
  isEarly(name: string, transaction: TransactionId, number: number): boolean {
    if (!this.isReady(name) || this.#outcomes.has(keyOf(name, transaction))) return false;
    const { phase = "working", operations = 0 } = this.#branchOf(name, transaction) ?? {};
    return phase === "working" && number > operations + 1;
  }

  isWorking(name: string, transaction: TransactionId): boolean {
    return this.#branchOf(name, transaction)?.phase === "working";
  }

  #branchOf(name: string, transaction: TransactionId): Branch | undefined {
    return this.#branches.get(keyOf(name, transaction));
  }

  #begin(name: string, transaction: TransactionId, now: number): Branch {
    const branch: Branch = {
      name,
      transaction,
      phase: "working",
      operations: 0,
      peers: [],
      expiresAt: now,
      backoff: new Backoff(intervalOf(this.#options), now),
      preparedAt: now,
      forcedTo: undefined,
      recovered: false,
    };
    this.#branches.set(keyOf(name, transaction), branch);
    this.#options.observe(transaction, "working", name);
    return branch;
  }

  #enter(branch: Branch, phase: Branch["phase"]): void {
    branch.phase = phase;
    this.#options.observe(branch.transaction, phase, branch.name);
  }

  /** One-phase commit: returns whether the only participant may commit at once, and marks it as committing. */
  commitAlone(name: string, transaction: TransactionId, operations: number): boolean {
    const branch = this.#branchOf(name, transaction);
    if (branch?.phase !== "working" || branch.operations !== operations) return false;
    this.#enter(branch, "committing");
    branch.backoff.at = Number.POSITIVE_INFINITY;
    return true;
  }

  /** A participant that has failed to commit may also have failed to clean up, so it is told to abort until it succeeds. */
  committedAlone(name: string, transaction: TransactionId, committed: boolean, now: number): void {
    const branch = this.#branchOf(name, transaction);
    if (branch === undefined) return;
    if (committed) this.#end(branch, "committed");
    else this.#abort(branch, now);
  }

  // --- Messages ------------------------------------------------------------------------------------------------------

  receive(from: NodeId, message: Message, now: number): void {
    const { transaction, participant: name, kind } = message;
    // Until a participant has recovered its prepared transactions, it could deny a vote that it gave before the restart.
    if (!this.isReady(name)) return;
    if (kind?.$case === "prepare") this.#prepare(name, transaction, kind.value, now);
    else if (kind?.$case === "decision") this.#applyDecision(name, transaction, kind.value, now);
    else if (kind?.$case === "ask") this.#answerPeer({ node: from, name: kind.value }, message, now);
    else if (kind?.$case === "wait") {
      const branch = this.#branchOf(name, transaction);
      if (branch?.phase === "prepared") this.#restartTimer(branch, now);
    }
  }

  #prepare(name: string, transaction: TransactionId, request: Prepare, now: number): void {
    const { operations, incarnation, participants, incarnations = [], members } = request;
    const branch = this.#branchOf(name, transaction);
    const outcome = this.#outcomes.get(keyOf(name, transaction));
    if (outcome === "read-only") return this.#messages.readOnly(name, transaction, participants);
    if (outcome === "committed" || outcome === "confirmed")
      return this.#applyDecision(name, transaction, true, now);
    if (branch === undefined || branch.phase === "aborting")
      return this.#messages.refuse(
        name,
        transaction,
        "The participant has no record of the transaction: it was restarted, or has timed out.",
      );
    if (branch.phase === "prepared") return this.#sendVote(branch, now);
    if (branch.phase !== "working") return;
    if (branch.operations !== operations || incarnation !== this.#options.incarnation) {
      this.#abandon(branch, now);
      return this.#messages.refuse(
        name,
        transaction,
        "The participant has lost a part of the transaction, as it was restarted.",
      );
    }
    this.#enter(branch, "preparing");
    const here = siteKey({ node: this.#options.node, name });
    branch.peers = participants.filter((site) => siteKey(site) !== here);
    branch.incarnations = new Map(participants.map((site, i) => [siteKey(site), incarnations[i] ?? 0]));
    branch.hasNoQuorum = members.length === 0;
    const task: Task = { type: "prepare", transaction, participants: branch.peers };
    // The deciding nodes must still be known after a crash, so they are stored before the vote unless the id names them.
    if (branch.hasNoQuorum || arbiterOf(transaction) !== undefined) this.#task(name, task);
    else this.#options.arbiters.join(transaction, members, [{ type: "task", name, task }]);
  }

  /** Called when the deciding nodes have reached a decision. */
  learned(transaction: TransactionId, commit: boolean, now: number): void {
    for (const name of this.#options.names) {
      const branch = this.#branchOf(name, transaction);
      // While the coordinator answers a takeover, the owner gets the decision too, and applies it itself.
      if (branch !== undefined && !(isTakeover(name) && branch.backoff.count < 2))
        this.#applyDecision(name, transaction, commit, now);
    }
  }

  /** Called instead of `receive` for a request to vote that names other acceptors than this node's. */
  refuseAcceptors({ participant: name, transaction }: Message, now: number): void {
    const branch = this.#branchOf(name, transaction);
    if (branch?.phase === "working") this.#abandon(branch, now);
    const reason = `Node ${this.#options.node} has other acceptors than the coordinator. Give all nodes the same list.`;
    this.#messages.refuse(name, transaction, reason);
  }

  /** Called when the deciding nodes refuse to decide. */
  undecidable(transaction: TransactionId, cause: DoubtCause): void {
    const { names, node } = this.#options;
    for (const name of names) {
      const branch = this.#branchOf(name, transaction);
      if (branch?.phase === "forced" && cause === "unknown") branch.isUnknown = true;
      if (branch?.phase !== "prepared") continue;
      if (isTakeover(name) && cause === "unregistered") this.#end(branch, "read-only");
      else this.#emit({ type: "unanswerable", transaction, site: { node, name }, cause });
    }
  }

  /** Handles a decision from the coordinator or from another participant that knows it. */
  #applyDecision(name: string, transaction: TransactionId, commit: boolean, now: number): void {
    const branch = this.#branchOf(name, transaction);
    if (branch === undefined) {
      const outcome = this.#outcomes.get(keyOf(name, transaction));
      const unsure = outcome !== "committed" && outcome !== "read-only";
      // The transaction may still be prepared, so only the participant can confirm the commit.
      if (commit && unsure && outcome !== "confirmed" && this.#options.shared.has(name))
        this.#commit(Object.assign(this.#begin(name, transaction, now), { isConfirming: true }), now);
      else if (commit) this.#messages.done(name, transaction, false, unsure);
      // The transaction has ended, or its operations have not arrived yet. An early abort must still prevent these operations.
      else if ((outcome ?? "abandoned") === "abandoned") this.#setOutcome(name, transaction, "aborted");
    } else if (branch.phase === "prepared")
      if (commit) this.#commit(branch, now);
      else this.#abort(branch, now);
    else if (branch.phase === "forced") this.#resolveForced(branch, commit);
    else if (!commit && branch.phase === "working") this.#abort(branch, now);
    // The participant is still preparing. `prepared` aborts the transaction afterwards.
    else if (!commit && branch.phase === "preparing") this.#setOutcome(name, transaction, "aborted");
  }

  /**
   * Cooperative termination (Bernstein, Hadzilacos and Goodman 1987, chapter 7): a participant that cannot reach the
   * coordinator asks the other participants. A participant that has not voted yet aborts. It reports that abort only if it is
   * still the incarnation whose vote the coordinator needs.
   */
  #answerPeer(asker: Site, { participant: name, transaction, incarnation }: Message, now: number): void {
    const branch = this.#branchOf(name, transaction);
    if (branch?.phase === "working") this.#abandon(branch, now);
    const known = branch?.isAbandoned
      ? "abandoned"
      : (branch?.phase ?? this.#outcomes.get(keyOf(name, transaction)));
    const value = known === "committing" || known === "committed" || known === "confirmed";
    const neverVotes = known === "abandoned" && incarnation === this.#options.incarnation;
    if (value || known === "aborting" || known === "aborted" || neverVotes)
      this.#messages.send(asker.node, asker.name, transaction, { $case: "decision", value });
  }

  // --- Results of participants' tasks --------------------------------------------------------------------------------

  recovered(
    name: string,
    prepared: readonly {
      readonly transaction: TransactionId;
      readonly participants?: readonly Site[] | undefined;
    }[],
    now: number,
  ): void {
    const first = this.#recovering.delete(name);
    if (!first && !this.#options.shared.has(name)) return;
    if (this.#options.replicated?.has(name))
      this.#dropFinished(
        name,
        prepared.map(({ transaction }) => transaction),
      );
    for (const { transaction, participants } of prepared) {
      const known = this.#branchOf(name, transaction);
      // A failover has taken back the operator's decision.
      if (known?.phase === "forced") {
        this.#enter(known, "forcing");
        this.forced(name, transaction);
      }
      if (known !== undefined) continue;
      // Another node's branch may belong to another deployment, or be decided by its coordinator alone.
      if (isTakeover(name) && !this.#options.arbiters.mayTakeOver(transaction, now)) continue;
      const branch = this.#begin(name, transaction, now);
      this.#enter(branch, "prepared");
      branch.recovered = true;
      branch.peers = participants ?? [];
      branch.hasStoredPeers = participants !== undefined;
      this.#sendVote(branch, now);
    }
    if (!first) return;
    for (const { transaction, participant, commit } of this.#options.heuristics) {
      if (participant !== name) continue;
      const branch = this.#branchOf(name, transaction) ?? this.#begin(name, transaction, now);
      branch.forcedTo = commit;
      // The node no longer knows the other participants.
      branch.recovered = true;
      this.#enter(branch, "forcing");
      this.#alarm.by(branch.backoff.at);
      this.forced(name, transaction);
    }
  }

  /**
   * Another node may have finished an adopted transaction so long ago that its decision is forgotten. Dropping the branch decides
   * nothing: each replica that still has the transaction adopts it.
   */
  #dropFinished(name: string, listed: readonly TransactionId[]): void {
    const still = new Set(listed);
    for (const transaction of this.#listed.get(name) ?? []) {
      const branch = still.has(transaction) ? undefined : this.#branchOf(name, transaction);
      if (!branch?.recovered || branch.phase !== "prepared") continue;
      this.#branches.delete(keyOf(name, transaction));
      // This node's part has ended without a change.
      this.#options.observe(transaction, "read-only", name);
    }
    this.#listed.set(name, listed);
  }

  /** Called when the participant has voted: yes, read-only, or no with a reason. */
  prepared(name: string, transaction: TransactionId, vote: "yes" | "read-only" | Refusal, now: number): void {
    const branch = this.#branchOf(name, transaction);
    if (branch?.phase !== "preparing") return;
    if (vote === "read-only") {
      this.#end(branch, "read-only");
      this.#messages.readOnly(name, transaction, [{ node: this.#options.node, name }, ...branch.peers]);
    } else if (vote !== "yes") {
      this.#abort(branch, now);
      this.#messages.sendToCoordinator(name, transaction, { $case: "no", value: vote });
    } else if (this.#outcomes.get(keyOf(name, transaction)) === "aborted") this.#abort(branch, now);
    else {
      this.#enter(branch, "prepared");
      branch.preparedAt = now;
      branch.backoff = new Backoff(intervalOf(this.#options), now);
      this.#sendVote(branch, now);
    }
  }

  /** Called when the participant has carried out the decision, or has found that its prepared changes are lost. */
  followed(name: string, transaction: TransactionId, now: number, isLost: boolean = false): void {
    const branch = this.#branchOf(name, transaction);
    if (branch?.isConfirming) {
      // The participant cannot tell lost changes from those that it has committed before.
      this.#end(branch, "committed");
      this.#setOutcome(name, transaction, "confirmed");
      this.#messages.done(name, transaction, false, true);
    } else if (branch?.phase === "committing") {
      this.#end(branch, "committed");
      if (isLost) this.#emit({ type: "damage", name, transaction, commit: true });
      this.#messages.done(name, transaction, isLost);
    } else if (branch?.phase === "aborting") this.#end(branch, "aborted");
    else if (branch?.phase === "forcing") {
      this.#enter(branch, "forced");
      this.#sendVote(branch, now);
    }
  }

  /** Called when `commit` has rejected. If it was only to confirm, no caller waits for its repeats. */
  failed(name: string, transaction: TransactionId): void {
    const branch = this.#branchOf(name, transaction);
    if (!branch?.isConfirming) return;
    branch.isUnconfirmed = true;
    this.#messages.sendToCoordinator(name, transaction, { $case: "unconfirmed", value: true });
  }

  isConfirming(name: string, transaction: TransactionId): boolean {
    return this.#branchOf(name, transaction)?.isConfirming === true;
  }

  // --- Operators -----------------------------------------------------------------------------------------------------

  /** Returns whether a transaction that is no longer undecided has this decision: the operator's, or else the coordinator's. */
  hasDecision(name: string, transaction: TransactionId, commit: boolean): boolean {
    const branch = this.#branchOf(name, transaction);
    if (branch?.forcedTo !== undefined) return branch.forcedTo === commit;
    const state = branch?.phase ?? this.#outcomes.get(keyOf(name, transaction));
    return commit
      ? state === "committing" || state === "committed"
      : state === "aborting" || state === "aborted";
  }

  isForcing(name: string, transaction: TransactionId): boolean {
    return this.#branchOf(name, transaction)?.phase === "forcing";
  }

  /** Applies an operator's decision to an in-doubt transaction. Returns false if it is not in doubt. */
  force(name: string, transaction: TransactionId, commit: boolean): boolean {
    const branch = this.#branchOf(name, transaction);
    if (branch?.phase !== "prepared") return false;
    this.#enter(branch, "forcing");
    branch.forcedTo = commit;
    this.#emit({
      type: "persist",
      records: [{ kind: { $case: "heuristic", value: { transaction, participant: name, commit } } }],
      whenDurable: [{ type: "forced", name, transaction }],
    });
    return true;
  }

  forced(name: string, transaction: TransactionId): void {
    const branch = this.#branchOf(name, transaction);
    if (branch?.phase !== "forcing") return;
    branch.isForceStored = true;
    this.#task(name, { type: branch.forcedTo ? "commit" : "abort", transaction });
  }

  /** Compares the operator's decision with the coordinator's. */
  #resolveForced(branch: Branch, commit: boolean): void {
    const { name, transaction, forcedTo } = branch;
    const damage = forcedTo !== commit;
    this.#end(branch, forcedTo ? "committed" : "aborted");
    // Participants that ask must learn the coordinator's decision, and not the operator's.
    this.#setOutcome(name, transaction, commit ? "committed" : "aborted");
    const value: Heuristic = { transaction, participant: name, commit: forcedTo === true };
    this.#emit({ type: "persist", records: [{ kind: { $case: "settled", value } }], whenDurable: [] });
    if (damage) this.#emit({ type: "damage", name, transaction, commit, isForced: true });
    if (commit) this.#messages.done(name, transaction, damage);
  }

  // --- Time ----------------------------------------------------------------------------------------------------------

  advance(now: number): void {
    this.#alarm.reset();
    for (const [name, backoff] of this.#recovering) {
      if (backoff.due(now)) this.#task(name, { type: "recover" });
      this.#alarm.by(backoff.at);
    }
    if (now >= this.#recoverAt) {
      for (const name of this.#options.shared) if (this.isReady(name)) this.#task(name, { type: "recover" });
      this.#scheduleRecovery(now);
    }
    this.#alarm.by(this.#recoverAt);
    for (const branch of [...this.#branches.values()]) {
      if (branch.phase === "working") {
        // The participant has not voted, and the coordinator's time limit has passed.
        if (now >= branch.expiresAt) this.#abandon(branch, now);
        else this.#alarm.by(branch.expiresAt);
      } else if (branch.phase !== "preparing") {
        if (branch.backoff.due(now)) this.#repeat(branch, now);
        this.#alarm.by(branch.backoff.at);
      }
    }
  }

  #repeat(branch: Branch, now: number): void {
    const { phase, name, transaction, backoff } = branch;
    if (phase === "committing") this.#task(name, { type: "commit", transaction });
    else if (phase === "aborting") this.#task(name, { type: "abort", transaction });
    else if (phase === "forcing") {
      if (branch.isForceStored) this.forced(name, transaction);
    } else {
      this.#sendVote(branch, now);
      // The acceptors have the vote; this message only checks that the coordinator is still running.
      if (arbiterOf(transaction) === "acceptors")
        this.#messages.sendToCoordinator(name, transaction, { $case: "yes", value: false });
      if (backoff.count < 2) return;
      if (!branch.isUnknown) this.#messages.terminate(branch, now);
      this.#messages.askPeers(branch);
    }
  }

  // --- Steps ---------------------------------------------------------------------------------------------------------

  /** Sends the vote. A participant also repeats its vote to ask for the decision. */
  #sendVote(branch: Branch, now: number): void {
    this.#alarm.by(branch.backoff.at);
    this.#messages.vote(branch, now);
    // The coordinator waits for this vote before it asks the other participants.
    if (this.#options.shared.has(branch.name) && arbiterOf(branch.transaction) === "acceptors")
      this.#messages.sendToCoordinator(branch.name, branch.transaction, { $case: "yes", value: false });
  }

  #commit(branch: Branch, now: number): void {
    this.#enter(branch, "committing");
    this.#restartTimer(branch, now);
    this.#task(branch.name, { type: "commit", transaction: branch.transaction });
  }

  #abort(branch: Branch, now: number): void {
    this.#enter(branch, "aborting");
    this.#restartTimer(branch, now);
    this.#task(branch.name, { type: "abort", transaction: branch.transaction });
  }

  #abandon(branch: Branch, now: number): void {
    branch.isAbandoned = true;
    this.#abort(branch, now);
  }

  #restartTimer(branch: Branch, now: number): void {
    branch.backoff = new Backoff(intervalOf(this.#options), now);
    this.#alarm.by(branch.backoff.at);
  }

  #end(branch: Branch, outcome: Exclude<BranchOutcome, "abandoned" | "confirmed">): void {
    this.#branches.delete(keyOf(branch.name, branch.transaction));
    this.#setOutcome(branch.name, branch.transaction, branch.isAbandoned ? "abandoned" : outcome);
    this.#options.observe(branch.transaction, outcome, branch.name);
  }

  #setOutcome(name: string, transaction: TransactionId, outcome: BranchOutcome): void {
    const key = keyOf(name, transaction);
    if (!this.#outcomes.has(key)) this.#endings++;
    const discarded = setLimited(this.#outcomes, key, outcome, this.#options.rememberedMax);
    if (discarded !== undefined) this.#horizon = Math.max(this.#horizon, startOf(transactionOf(discarded)));
  }

  #task(name: string, task: Task): void {
    this.#emit({ type: "task", name, task });
  }
}

/** Interval between calls of `recover` for shared participants, in multiples of the resend interval. */
const recoverEvery = 4;
