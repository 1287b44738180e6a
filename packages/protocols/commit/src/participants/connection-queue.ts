import { isOlder, startOf, type TransactionId } from "../core/transaction-id.ts";
import type { Spans } from "./waits.ts";

/** A transaction's request for a connection, and then its use of that connection. */
export interface Claim {
  readonly id: TransactionId;
  readonly spans: Spans;
  readonly admitted: Promise<void> | undefined;
  isWithdrawn?: boolean;
}

interface Waiter<Connection> extends PromiseWithResolvers<Connection> {
  /** Undefined for the participant's own statements. */
  readonly claim: Claim | undefined;
}

/** Time without a free connection after which a pool counts as stuck. */
const stuckMs = 20;
/** Replaces `stuckMs` while a transaction has its second connection from the pool, and so can probably finish. */
const stuckMsLong = 300;

/** A transaction does not overtake one that is older by this time, so that none starves. */
export const overtakeMs = 1_000;

const queues: WeakMap<object, unknown> = new WeakMap();

/**
 * Decides who gets a pool's next connection. The participant's own statements go first, because they may release the locks for
 * which the whole pool waits. Transactions that already use another participant follow, from the oldest, and then new ones.
 */
export class ConnectionQueue<Connection extends { release(): void }> {
  /** Infinite if the pool does not show its size. */
  readonly size: number;
  readonly #connect: () => Promise<Connection>;
  /** Each of these has one request in the pool's queue, but may take the connection that arrives for any request. */
  readonly #waiters: Set<Waiter<Connection>> = new Set();
  /** The holders that used another participant before they got their connection. */
  readonly #advanced: Set<Claim> = new Set();
  #unchangedSince: number | undefined;
  #requests = 0;

  static of<Connection extends { release(): void }>(
    pool: object,
    size: unknown,
    connect: () => Promise<Connection>,
  ): ConnectionQueue<Connection> {
    if (!queues.has(pool)) queues.set(pool, new ConnectionQueue(Number(size), connect));
    return queues.get(pool) as ConnectionQueue<Connection>;
  }

  private constructor(size: number, connect: () => Promise<Connection>) {
    this.size = size >= 1 ? size : Number.POSITIVE_INFINITY;
    this.#connect = connect;
  }

  async forTransaction(claim: Claim): Promise<Connection> {
    if (claim.admitted !== undefined) await claim.admitted;
    if (claim.isWithdrawn) throw new Error("The transaction has ended.");
    return this.#request(claim);
  }

  first(): Promise<Connection> {
    return this.#request(undefined);
  }

  /** Called when the transaction has ended. */
  withdraw(claim: Claim): void {
    claim.isWithdrawn = true;
    if (this.#advanced.delete(claim)) this.#unchangedSince = undefined;
    for (const waiter of this.#waiters)
      if (waiter.claim === claim) this.#reject(waiter, new Error("The transaction has ended."));
  }

  /** Returns the waiting transactions with several participants, if repeated calls find that the pool makes no progress. */
  stuck(now: number): TransactionId[] {
    const waiting = [...this.#waiters].flatMap(({ claim }) => (claim?.spans() ? claim.id : []));
    if (waiting.length === 0) return [];
    this.#unchangedSince ??= now;
    return now - this.#unchangedSince < (this.#advanced.size > 0 ? stuckMsLong : stuckMs) ? [] : waiting;
  }

  async #request(claim: Claim | undefined): Promise<Connection> {
    const request = this.#connect();
    const waiter: Waiter<Connection> = { ...Promise.withResolvers<Connection>(), claim };
    this.#waiters.add(waiter);
    request.then(
      (connection) => this.#handOver(connection),
      (error: unknown) => {
        // If this waiter has taken the connection of another request, another waiter now lacks a request.
        const [longest] = this.#waiters;
        if (this.#waiters.size > --this.#requests)
          this.#reject(this.#waiters.has(waiter) ? waiter : longest!, error);
      },
    );
    this.#requests++;
    return waiter.promise;
  }

  #reject(waiter: Waiter<Connection>, error: unknown): void {
    this.#waiters.delete(waiter);
    waiter.reject(error);
  }

  #handOver(connection: Connection): void {
    this.#requests--;
    this.#unchangedSince = undefined;
    let next: Waiter<Connection> | undefined;
    for (const waiter of this.#waiters)
      if (next === undefined || overtakes(waiter.claim, next.claim)) next = waiter;
    if (next === undefined) return connection.release();
    this.#waiters.delete(next);
    if (next.claim?.spans()) this.#advanced.add(next.claim);
    next.resolve(connection);
  }
}

function overtakes(later: Claim | undefined, earlier: Claim | undefined): boolean {
  if (earlier === undefined) return false;
  if (later === undefined) return true;
  if (!later.spans()) return false;
  return earlier.spans()
    ? isOlder(later.id, earlier.id)
    : startOf(later.id) < startOf(earlier.id) + overtakeMs;
}
