import type { Host } from "@coterie/host";
import { originOf, type TransactionId } from "../core/transaction-id.ts";
import type { PreparedTransaction } from "./participant.ts";

const intervalMsMin = 1_000;
/** Maximum time from the start of a transaction to the next search. */
const intervalMsInUse = 10_000;

/**
 * Decides when a participant searches its server for prepared transactions. They may appear at any time: the server completes
 * a statement whose client has disconnected, and a crash or a failover can undo a rollback. The pauses between searches grow
 * while the participant is idle, so that an idle database can be suspended.
 */
export class RecoverySchedule {
  readonly #clock: Host["clock"];
  /** The latest time at which the server may have prepared an unknown transaction. Undefined before the first search. */
  #unsureSince: number | undefined;
  #searchAt = Number.NEGATIVE_INFINITY;
  /** Transactions that ended during the current search. Its result may still include them. */
  #ended: Set<TransactionId> | undefined;

  constructor(clock: Host["clock"]) {
    this.#clock = clock;
  }

  /** Calls `list` if a search is due. */
  async search(list: (isFirst: boolean) => Promise<TransactionId[]>): Promise<PreparedTransaction[]> {
    const now = this.#clock.now();
    if (now < this.#searchAt) return [];
    const since = this.#unsureSince;
    if (since !== undefined) this.#searchAt = now + Math.max(intervalMsMin, (now - since) / 4);
    const ended = new Set<TransactionId>();
    this.#ended = ended;
    try {
      const found = await list(since === undefined);
      if (since === undefined) this.searchSoon();
      return found
        .filter((id) => originOf(id) !== undefined && !ended.has(id))
        .map((transaction) => ({ transaction }));
    } catch (error) {
      if (since !== undefined) this.searchSoon();
      throw error;
    } finally {
      this.#ended = undefined;
    }
  }

  /** Called when a connection was lost. */
  searchSoon(): void {
    this.#unsureSince = this.#clock.now();
    this.#searchWithin(intervalMsMin);
  }

  began(): void {
    this.#searchWithin(intervalMsInUse);
  }

  ended(id: TransactionId): void {
    this.#ended?.add(id);
  }

  #searchWithin(ms: number): void {
    const now = this.#clock.now();
    this.#searchAt =
      this.#searchAt === Number.NEGATIVE_INFINITY ? now + ms : Math.min(this.#searchAt, now + ms);
  }
}
