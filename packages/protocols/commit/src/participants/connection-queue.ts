import { startOf, type TransactionId } from "../core/transaction-id.ts";
import { placeByAge } from "./place-by-age.ts";
import { type Claim, type DriverPool, PoolObserver } from "./pool-observer.ts";

/** A transaction does not overtake one that is older by this time, so that none starves. */
export const overtakeMs = 1_000;

const queues: WeakMap<object, unknown> = new WeakMap();

/**
 * Shares a pool between transactions and the participant's own statements. These go first, because they may release the locks
 * for which the whole pool waits. A transaction takes only a connection that it has requested: `connect` may prepare it.
 */
export class ConnectionQueue<Connection extends { release(): void }> {
  /** Infinite if the pool does not show its size. */
  readonly size: number;
  readonly observer: PoolObserver;
  readonly #pool: DriverPool<Connection>;
  readonly #claims: Set<Claim> = new Set();
  /** The claims that have or request a connection: at most `size`. */
  readonly #active: Set<Claim> = new Set();
  /**
   * The others, from the oldest. In the pool's own queue, a transaction that asks again would be last. If all ahead of it needed
   * one of its locks, each of them would have to give way.
   */
  readonly #waiting: { readonly owner: TransactionId; readonly claim: Claim; readonly start: () => void }[] =
    [];
  /** Each of these has one request in the pool's queue, but takes the first connection that arrives for any request. */
  readonly #urgent: Set<(connection: Connection) => void> = new Set();
  /** A transaction has ended without its connection. From then on, new transactions let the running ones go first. */
  #isContended = false;

  static of<One extends { release(): void }>(key: object, pool: DriverPool<One>): ConnectionQueue<One> {
    if (!queues.has(key)) queues.set(key, new ConnectionQueue(pool));
    return queues.get(key) as ConnectionQueue<One>;
  }

  private constructor(pool: DriverPool<Connection>) {
    this.size = Number(pool.size) || Number.POSITIVE_INFINITY;
    this.#pool = pool;
    this.observer = new PoolObserver(this.#claims, this.size, pool);
  }

  /** Rejects as soon as the claim is withdrawn, although the pool may answer much later. */
  forTransaction(claim: Claim): Promise<Connection> {
    return new Promise((resolve, reject) => {
      claim.reject = reject;
      this.#request(claim, resolve).catch(reject);
    });
  }

  async #request(claim: Claim, grant: (connection: Connection) => void): Promise<void> {
    const goesFirst = ({ request, spans, id }: Claim): boolean =>
      request !== undefined && spans() && startOf(id) < startOf(claim.id) + overtakeMs;
    this.#claims.add(claim);
    if (claim.admitted !== undefined) await claim.admitted;
    if (!this.#claims.has(claim)) return;
    if (this.#active.size < this.size) this.#active.add(claim);
    else
      await new Promise<void>((start) =>
        this.#waiting.splice(placeByAge(this.#waiting, claim.id), 0, { owner: claim.id, claim, start }),
      );
    while (this.#claims.has(claim)) {
      const request = this.#connect();
      claim.request = request;
      const connection = await request.finally(() => (claim.request = undefined));
      if (this.#handOver(connection)) continue;
      if (!this.#claims.has(claim)) return connection.release();
      const ahead = this.#isContended && !claim.spans() ? [...this.#active].filter(goesFirst) : [];
      if (ahead.length === 0) return grant(Object.assign(claim, { connection }).connection);
      connection.release();
      await Promise.allSettled(ahead.map((other) => other.request));
    }
  }

  #connect(): Promise<Connection> {
    return this.#pool.connect().catch((error) => this.observer.makeRoom(error).then(() => this.#connect()));
  }

  async first(): Promise<Connection> {
    const { promise, resolve, reject } = Promise.withResolvers<Connection>();
    this.#connect().then(
      (connection) => this.#handOver(connection) || connection.release(),
      (error: unknown) => this.#urgent.delete(resolve) && reject(error),
    );
    this.#urgent.add(resolve);
    return promise;
  }

  /** Called when the transaction has ended. */
  withdraw(claim: Claim): void {
    this.#isContended ||= this.#claims.has(claim) && claim.request !== undefined;
    this.#claims.delete(claim);
    const place = this.#active.delete(claim) ? 0 : this.#waiting.findIndex((one) => one.claim === claim);
    const [next] = place < 0 ? [] : this.#waiting.splice(place, 1);
    if (next?.claim === claim) this.#isContended = true;
    else if (next !== undefined) this.#active.add(next.claim);
    next?.start();
    if (!claim.connection) claim.reject?.(new Error("The transaction has ended."));
  }

  #handOver(connection: Connection): boolean {
    const [next] = this.#urgent;
    next?.(connection);
    return next !== undefined && this.#urgent.delete(next);
  }
}
