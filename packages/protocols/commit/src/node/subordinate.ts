import { isError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { Ending } from "../core/outcome.ts";
import { originOf, type Site, siteKey, type TransactionId } from "../core/transaction-id.ts";
import type { CoordinatorCore } from "../core/two-phase/coordinator-core.ts";
import { EndedError, LostError } from "../errors.ts";
import type { Commit } from "../gen/commit.ts";
import { beforeVoteOf, withBeforeVote } from "../participants/before-vote.ts";
import type { Participant, Perform, PreparedTransaction, Target } from "../participants/participant.ts";
import type { Spans, Waits, WaitsRequest } from "../participants/waits.ts";
import { sessionOf } from "./running-transaction.ts";
import { isConflict } from "./task-runner.ts";

/** The name under which a coordinator takes part in another coordinator's transaction. Invalid for other participants. */
export const subordinateName = "~";

/** An operation for a participant behind this node. Field names are part of the wire format. */
export interface ForwardedOperation {
  readonly target: { readonly node?: NodeId | undefined; readonly name: string };
  readonly operation: unknown;
}

/**
 * Reaches a participant through another node, which coordinates the participant and votes on its behalf. The transaction's
 * coordinator needs no connection to the participant. Can be nested: `via("a", via("b", target))`.
 */
export function via<Session>(node: NodeId, target: Target<Session>): Target<Session> {
  const { name } = target;
  const behind = target.node === undefined ? { name } : { node: target.node, name };
  return {
    node,
    name: subordinateName,
    session: (perform: Perform) =>
      sessionOf(
        target,
        withBeforeVote(
          (operation) => perform({ target: behind, operation } satisfies ForwardedOperation),
          beforeVoteOf(perform),
        ),
      ),
  };
}

export interface SubordinateParts {
  readonly core: CoordinatorCore;
  readonly now: () => number;
  /** Carries out one operation of one of this node's transactions. */
  readonly operate: (
    id: TransactionId,
    target: Target<unknown>,
    operation: unknown,
    spans?: Spans,
  ) => Promise<unknown>;
  readonly waitsOf: (request: WaitsRequest) => Promise<Waits>;
  /** Resolves with a failure unless all participants confirm the reads of one of this node's transactions. */
  readonly validateReads: (id: TransactionId) => Promise<{ readonly error: unknown } | undefined>;
  /** Must be called after each change to the core. */
  readonly touch: () => void;
  /** From the log: votes without a decision, and decisions that some participants have not confirmed. */
  readonly promises: Iterable<Commit>;
  readonly undelivered: Iterable<Commit>;
}

/**
 * This node's coordinator as a participant of another coordinator's transaction: a tree of coordinators, as in R*. This node's
 * part of the work is a local transaction, which ends in the same way as the superior's transaction.
 */
export class Subordinate implements Participant<unknown> {
  readonly name: string = subordinateName;
  readonly #parts: SubordinateParts;
  /** The local transaction of each superior transaction. */
  readonly #localOf: Map<TransactionId, TransactionId> = new Map();
  /** All local transactions that have not ended. */
  readonly #open: Set<TransactionId> = new Set();
  readonly #waiters: Map<TransactionId, PromiseWithResolvers<"yes" | "read-only">> = new Map();

  constructor(parts: SubordinateParts) {
    this.#parts = parts;
    for (const { transaction, superior } of parts.promises) {
      this.#localOf.set(superior, transaction);
      this.#open.add(transaction);
    }
    for (const { transaction, superior } of parts.undelivered)
      if (superior !== "") this.#open.add(transaction);
  }

  session(perform: Perform): unknown {
    return perform;
  }

  async recover(): Promise<readonly PreparedTransaction[]> {
    return [...this.#localOf.keys()].map((transaction) => ({ transaction }));
  }

  async perform(superior: TransactionId, forwarded: unknown, spans?: Spans): Promise<unknown> {
    const { target, operation } = (forwarded ?? {}) as Partial<ForwardedOperation>;
    if (typeof target?.name !== "string")
      throw new OptionError("The operation names no participant: use via(node, target).");
    const { core, operate, now } = this.#parts;
    let id = this.#localOf.get(superior);
    if (id === undefined) {
      // The local transaction has the same age as the superior's, so that conflicts have the same winner at every participant.
      id = core.begin("", originOf(superior)!.startedAt, now(), superior);
      this.#localOf.set(superior, id);
      this.#open.add(id);
    }
    return operate(id, { ...target, session: this.session }, operation, spans);
  }

  async reportWaits(request: WaitsRequest): Promise<Waits> {
    const superiorOf = new Map(request.ids.map((superior) => [this.#localOf.get(superior) ?? "", superior]));
    const waits = await this.#parts.waitsOf({ ...request, ids: [...superiorOf.keys()] });
    return { ...waits, positions: waits.positions.map((one) => ({ ...one, id: superiorOf.get(one.id)! })) };
  }

  async validateReads(superior: TransactionId): Promise<boolean> {
    const id = this.#localOf.get(superior);
    if (id === undefined || !this.#open.has(id)) throw new EndedError(superior);
    const failure = await this.#parts.validateReads(id);
    if (failure === undefined) return true;
    if (isConflict(failure.error)) return false;
    throw failure.error;
  }

  async prepare(superior: TransactionId, others: readonly Site[]): Promise<"yes" | "read-only"> {
    const id = this.#localOf.get(superior);
    if (id === undefined) throw new EndedError(superior);
    const voted = this.#wait(id);
    const gateway = others.length > 0 ? { node: originOf(id)!.node, name: this.name } : undefined;
    this.#parts.core.commit(id, this.#parts.now(), undefined, false, gateway);
    this.#parts.touch();
    const vote = await voted;
    if (vote === "read-only") this.#localOf.delete(superior);
    return vote;
  }

  commit(superior: TransactionId): Promise<void> {
    return this.#conclude(superior, true);
  }

  abort(superior: TransactionId): Promise<void> {
    return this.#conclude(superior, false);
  }

  async #conclude(superior: TransactionId, commit: boolean): Promise<void> {
    const id = this.#localOf.get(superior);
    if (id === undefined) return;
    const followed = this.#wait(id);
    const goesOn = this.#parts.core.conclude(id, commit, new EndedError(superior), this.#parts.now());
    this.#parts.touch();
    try {
      if (goesOn) await followed;
    } finally {
      this.#waiters.delete(id);
      this.#localOf.delete(superior);
    }
  }

  #wait(id: TransactionId): Promise<"yes" | "read-only"> {
    const waiter = Promise.withResolvers<"yes" | "read-only">();
    this.#waiters.set(id, waiter);
    waiter.promise.catch(() => {});
    return waiter.promise;
  }

  /** Called when all participants behind this node have prepared. */
  promised(id: TransactionId, readOnly: boolean): void {
    this.#waiters.get(id)?.resolve(readOnly ? "read-only" : "yes");
  }

  /** Called when a transaction of this node has ended. Returns false if it is not part of a superior's transaction. */
  ended(ending: Ending): boolean {
    const { transaction: id, status } = ending;
    const waiter = this.#waiters.get(id);
    if (ending.status === "aborted") {
      const { error, reason } = ending;
      const code = reason === "conflict" ? { code: "COMMIT_CONFLICT" } : {};
      // A new error, so that only the reason says whether this is a conflict, and no `remoteCode`.
      waiter?.reject(
        Object.assign(new Error(isError(error) ? error.message : status, { cause: error }), code),
      );
    } else if (ending.status === "committed" && ending.heuristic.length > 0)
      waiter?.reject(new LostError(id, ending.heuristic.map(siteKey).join(", ")));
    else waiter?.resolve("yes");
    this.#waiters.delete(id);
    return this.#open.delete(id);
  }
}
