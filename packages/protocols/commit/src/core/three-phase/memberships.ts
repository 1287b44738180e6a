import type { LogRecord, Membership } from "../../gen/commit.ts";
import { startOf, type TransactionId } from "../transaction-id.ts";

export interface MembershipsOptions {
  readonly memberships: readonly Membership[];
  /** Decided transactions that started up to this time have been discarded. */
  readonly horizon: number;
  readonly membershipsMax: number;
  /** Writes a record that need not be durable at once. */
  readonly persistLater: (record: LogRecord, now: number) => void;
}

/** This node's state in transactions that are decided by several nodes. */
export class Memberships {
  readonly #options: MembershipsOptions;
  readonly #known: Map<TransactionId, Membership> = new Map();
  /** Decided transactions that all participants have carried out. */
  readonly #completed: Set<TransactionId> = new Set();
  #decidedCount = 0;
  #horizon: number;

  constructor(options: MembershipsOptions) {
    this.#options = options;
    this.#horizon = options.horizon;
    for (const membership of options.memberships) this.set(membership);
  }

  get(id: TransactionId): Membership | undefined {
    return this.#known.get(id);
  }

  set(membership: Membership): void {
    if (this.#known.get(membership.transaction)?.decided) this.#decidedCount--;
    if (membership.decided) this.#decidedCount++;
    this.#known.set(membership.transaction, membership);
  }

  /** Called when all participants have carried out the decision. */
  complete(id: TransactionId): void {
    if (this.#known.has(id)) this.#completed.add(id);
  }

  /** Whether the transaction is so old that its entry may have been discarded. */
  mayHaveDiscarded(id: TransactionId): boolean {
    return startOf(id) <= this.#horizon;
  }

  /**
   * When there are too many decisions, discards the older half of the completed entries. If coordinators failed to report
   * completion, discards the older half of all decided entries instead.
   */
  discard(now: number): void {
    const { membershipsMax, persistLater } = this.#options;
    if (this.#decidedCount <= membershipsMax) return;
    const decided = [...this.#known.values()].filter((membership) => membership.decided);
    const completed = decided.filter(({ transaction }) => this.#completed.has(transaction));
    const candidates = 2 * completed.length > membershipsMax ? completed : decided;
    const ages = candidates.map(({ transaction }) => startOf(transaction)).sort((a, b) => a - b);
    this.#horizon = Math.max(this.#horizon, ages[Math.floor(ages.length / 2)] ?? 0);
    for (const { transaction } of candidates)
      if (startOf(transaction) <= this.#horizon) {
        this.#known.delete(transaction);
        this.#decidedCount--;
        this.#completed.delete(transaction);
      }
    persistLater({ kind: { $case: "horizon", value: this.#horizon } }, now);
    // On replay, a horizon record discards all older decisions. Decisions that are still needed are written again after it.
    for (const value of this.#known.values())
      if (value.decided && startOf(value.transaction) <= this.#horizon)
        persistLater({ kind: { $case: "membership", value } }, now);
  }
}
