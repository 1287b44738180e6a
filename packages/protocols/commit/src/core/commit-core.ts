import type { Core } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { LogRecord, Message } from "../gen/commit.ts";
import { type Arbiters, quorumOf } from "./arbiters.ts";
import { DeciderAges } from "./decider-ages.ts";
import type { CommitEffect, DoubtCause, OwnEffect } from "./effects.ts";
import { otherAcceptorsOf } from "./paxos-commit/acceptor-lists.ts";
import {
  hasRun,
  Registrations,
  type RegistrationsOptions,
  registrationOf,
} from "./replicated/registrations.ts";
import { ReplicatedDecisions, type ReplicatedDecisionsOptions } from "./replicated/replicated-decisions.ts";
import { QuorumCore, type QuorumOptions } from "./three-phase/quorum-core.ts";
import { type Arbiter, arbiterOf, type TransactionId } from "./transaction-id.ts";
import { CoordinatorCore, type CoordinatorCoreOptions } from "./two-phase/coordinator-core.ts";
import { ParticipantsCore, type ParticipantsCoreOptions } from "./two-phase/participants-core.ts";

/**
 * What decides a transaction once all participants have prepared: the coordinator (two-phase commit), a replicated log
 * (two-phase commit with decisions that survive the coordinator's node), a majority of acceptors (Paxos Commit), a majority of
 * the transaction's nodes (three-phase commit with a quorum), or all nodes that respond in time (three-phase commit as
 * originally described, which is not safe under partitions).
 */
export type Termination = "coordinator" | "replicated" | "paxos" | "quorum" | "skeen-synchronous";

export interface CommitCoreOptions
  extends Omit<CoordinatorCoreOptions, "arbiters" | "arbiter" | "run" | "persistLater">,
    Omit<ParticipantsCoreOptions, "arbiters">,
    Omit<QuorumOptions, "synchronous" | "learned" | "undecidable" | "persistLater">,
    Omit<ReplicatedDecisionsOptions, "learned">,
    RegistrationsOptions {
  readonly termination: Termination;
}

/** A deferred record is written with the next urgent record, or after this time. */
const flushAfterMs = 1_000;

/** All roles of a node: it coordinates its own transactions, takes part in others, and votes if several nodes decide. */
export class CommitCore implements Core<Message, LogRecord, OwnEffect> {
  readonly coordinator: CoordinatorCore;
  readonly participants: ParticipantsCore;
  readonly decisions: ReplicatedDecisions;
  readonly #quorum: QuorumCore;
  readonly #acceptors: readonly NodeId[];
  readonly #ages: DeciderAges;
  readonly #registrations: Registrations;
  /** The registration of this node's run, once it has been proposed. */
  #own: { readonly id: TransactionId; isCommitted: boolean } | undefined;
  /** Log records that need not be durable at once: losing them costs only extra messages. */
  #deferred: LogRecord[] = [];
  #flushAt = Number.POSITIVE_INFINITY;
  #effects: CommitEffect[] = [];

  constructor(options: CommitCoreOptions, now: number) {
    const { termination } = options;
    const emit = (effect: CommitEffect): void => void this.#effects.push(this.#withDeferred(effect));
    const persistLater = (record: LogRecord, at: number): void => {
      if (this.#deferred.push(record) === 1) this.#flushAt = at + flushAfterMs;
    };
    const learned = (id: TransactionId, commit: boolean, at: number): void => {
      if (id === this.#own?.id && commit && !this.#own.isCommitted) {
        this.#own.isCommitted = true;
        this.coordinator.resume(at);
      }
      this.coordinator.learned(id, commit, at);
      this.participants.learned(id, commit, at);
    };
    const synchronous = termination === "skeen-synchronous";
    const undecidable = (id: TransactionId, cause: DoubtCause): void =>
      this.participants.undecidable(id, cause);
    this.#quorum = new QuorumCore({ ...options, synchronous, learned, undecidable, persistLater }, emit);
    this.#acceptors = options.acceptors;
    this.#ages =
      termination === "replicated"
        ? new DeciderAges(options.voters, true, 0, emit)
        : new DeciderAges(options.acceptors, false, options.acceptorsChangedAt, emit);
    this.decisions = new ReplicatedDecisions({ ...options, learned }, emit);
    this.#registrations = new Registrations(options, emit);
    const arbiters = this.#arbiters(options);
    const arbiter = arbiterBy[termination];
    this.coordinator = new CoordinatorCore(
      { ...options, arbiters, persistLater, arbiter, run: options.deployment?.run },
      emit,
    );
    this.participants = new ParticipantsCore({ ...options, arbiters }, emit, now);
  }

  #withDeferred(effect: CommitEffect): CommitEffect {
    if (effect.type !== "persist") return effect;
    return { ...effect, records: [...this.takeDeferred(), ...effect.records] };
  }

  /** Returns the deferred records, which the caller must write. */
  takeDeferred(): LogRecord[] {
    const records = this.#deferred;
    this.#deferred = [];
    this.#flushAt = Number.POSITIVE_INFINITY;
    return records;
  }

  /** Routes each request to the group that decides the transaction. The transaction's id names the group. */
  #arbiters({ termination, acceptors, voters, node, deployment }: CommitCoreOptions): Arbiters {
    const quorum = this.#quorum;
    const decisions = this.decisions;
    const inLog = (id: TransactionId): boolean => arbiterOf(id) === "replicas";
    const hasThreePhases = termination === "quorum" || termination === "skeen-synchronous";
    return {
      choose(id, nodes, hasShared) {
        const arbiter = arbiterOf(id);
        if (arbiter !== undefined) return arbiter === "replicas" ? voters : acceptors;
        // A node that takes over a shared participant's transaction would not know the quorum.
        if (!hasThreePhases || hasShared) return [];
        return quorumOf([node, ...nodes]);
      },
      presume(id, unsure, now) {
        const [outcome, members] = [quorum.outcomeOf(id), quorum.membersOf(id)];
        if (outcome !== undefined) return outcome;
        if (members.length === 0) return unsure && hasThreePhases ? undefined : false;
        quorum.terminate(id, members, now);
        return undefined;
      },
      membersOf: (id) => (inLog(id) ? voters : quorum.membersOf(id)),
      mayHaveDiscarded: (id) => quorum.mayHaveDiscarded(id),
      join: (...membership) => quorum.join(...membership),
      gather: (...transaction) => quorum.gather(...transaction),
      stopGathering: (id) => quorum.stopGathering(id),
      release: (...transaction) => quorum.release(...transaction),
      startAt: (wanted, now) => this.#ages.startAt(wanted, now),
      mayPrepare: (id, now, asks) => {
        const byAge = arbiterOf(id) === undefined ? "yes" : this.#ages.mayPrepare(id, asks);
        if (deployment === undefined || !hasRun(id)) return byAge;
        this.#own ??= { id: registrationOf(deployment.name, id), isCommitted: false };
        if (!this.#own.isCommitted) decisions.ask(this.#own.id, true, now, []);
        return this.#own.isCommitted ? byAge : "wait";
      },
      mayTakeOver: (id, now) => this.#registrations.isRegistered(id, now),
      propose: (id, members, now, prepared) =>
        inLog(id) ? decisions.ask(id, true, now, prepared) : quorum.propose(id, members, now),
      terminate: (id, members, now, asker) =>
        inLog(id) ? decisions.ask(id, false, now, asker ? [asker] : []) : quorum.terminate(id, members, now),
      ended: (id, members, now) => (inLog(id) ? decisions.ended(id) : quorum.ended(id, members, now)),
    };
  }

  get deadline(): number {
    const { coordinator, participants, decisions } = this;
    const cores = Math.min(coordinator.deadline, participants.deadline, decisions.deadline);
    return Math.min(cores, this.#quorum.deadline, this.#flushAt);
  }

  advance(now: number): void {
    for (const part of [this.coordinator, this.participants, this.decisions, this.#quorum])
      if (now >= part.deadline) part.advance(now);
    if (now >= this.#flushAt)
      this.#effects.push(this.#withDeferred({ type: "persist", records: [], whenDurable: [] }));
  }

  receive(from: NodeId, message: Message, now: number): void {
    const { transaction: id } = message;
    if (otherAcceptorsOf(message, this.#acceptors) !== undefined) {
      if (message.kind?.$case === "prepare") this.participants.refuseAcceptors(message, now);
      return;
    }
    switch (message.kind?.$case) {
      case "prepare":
      case "decision":
      case "ask":
      case "wait":
        return this.participants.receive(from, message, now);
      case "yes":
      case "no":
      case "readOnly":
      case "done":
      case "unconfirmed":
        return this.coordinator.receive({ node: from, name: message.participant }, message, now);
      case "decidesSince":
        if (this.#ages.note(from, message.kind.value, now)) this.coordinator.resume(now);
        return;
      case "unknown":
        if (message.unsure) return this.#quorum.receive(from, message, now);
        if (this.decisions.refused(id, message.kind.value) && message.kind.value)
          this.coordinator.learned(id, null, now);
        return this.participants.undecidable(id, "unknown");
      case "registered":
        if (this.decisions.refused(id)) this.participants.undecidable(id, "unregistered");
        return this.#registrations.answered(id, message.kind.value, now);
      default:
        if (arbiterOf(id) === "replicas") this.decisions.receive(from, message, now);
        else this.#quorum.receive(from, message, now);
    }
  }

  drain(): readonly CommitEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}

const arbiterBy: Partial<Record<Termination, Arbiter>> = { paxos: "acceptors", replicated: "replicas" };
