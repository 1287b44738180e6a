import { startOf, type TransactionId } from "../core/transaction-id.ts";
import { placeByAge } from "./place-by-age.ts";
import { type Claim, type DriverPool, PoolObserver } from "./pool-observer.ts";

/** A transaction does not overtake one that is older by this time, so that none starves. */
export const overtakeMs = 1_000;

interface Waiter {
  readonly owner: TransactionId;
  readonly claim: Claim;
  /** Lets it ask the pool again, after it has left a connection to older transactions. */
  resume?: () => void;
}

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
  readonly #holders: Set<Claim> = new Set();
  /**
   * Transactions with several participants that lack a connection, from the oldest. They wait in the pool's queue, so that its
   * limits apply. Their age counts only from a deadlock until this list is empty, because locks are granted by age too.
   */
  readonly #waiting: Waiter[] = [];
  /** Each of these has one request in the pool's queue, but takes the first connection that arrives for any request. */
  readonly #urgent: Set<(connection: Connection) => void> = new Set();
  /**
   * Connections that transactions have lent to such statements. A transaction that asked again would be last in the pool's queue.
   * If all ahead of it needed one of its locks, each of them would have to give way.
   */
  readonly #lent: Map<Connection, (isReusable: boolean) => void> = new Map();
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
      this.#request(claim, resolve).catch((error: unknown) => {
        this.#endWait(claim);
        reject(error);
      });
    });
  }

  async #request(claim: Claim, grant: (connection: Connection) => void): Promise<void> {
    const goesFirst = ({ request, spans, id }: Claim): boolean =>
      request !== undefined && spans() && startOf(id) < startOf(claim.id) + overtakeMs;
    this.#claims.add(claim);
    if (claim.admitted !== undefined) await claim.admitted;
    const waiter: Waiter = { owner: claim.id, claim };
    if (this.#waiting.length === 0) this.observer.sawDeadlock = false;
    if (this.#claims.has(claim) && claim.spans() && Number.isFinite(this.size))
      this.#waiting.splice(placeByAge(this.#waiting, claim.id), 0, waiter);
    while (this.#claims.has(claim)) {
      const request = this.#connect();
      claim.request = request;
      const connection = await request.finally(() => (claim.request = undefined));
      if (this.#handOver(connection)) {
        claim.connection = connection;
        const isReusable = await new Promise((resolve) => this.#lent.set(connection, resolve));
        delete claim.connection;
        if (!isReusable) continue;
      }
      if (!this.#claims.has(claim)) return connection.release();
      if (this.observer.sawDeadlock && this.#waiting.indexOf(waiter) >= this.#turns) {
        connection.release();
        await new Promise<void>((resume) => (waiter.resume = resume));
        continue;
      }
      const ahead = this.#isContended && !claim.spans() ? [...this.#claims].filter(goesFirst) : [];
      if (ahead.length === 0) {
        this.#holders.add(Object.assign(claim, { connection }));
        this.#endWait(claim);
        return grant(connection);
      }
      connection.release();
      await Promise.allSettled(ahead.map((other) => other.request));
    }
  }

  /** How many of the oldest waiters may take a connection after a deadlock. */
  get #turns(): number {
    return Math.max(1, this.size - this.#holders.size);
  }

  #endWait(claim: Claim): void {
    const place = this.#waiting.findIndex((one) => one.claim === claim);
    if (place >= 0) this.#waiting.splice(place, 1)[0]!.resume?.();
    for (const { resume } of this.#waiting.slice(0, this.#turns)) resume?.();
  }

  #connect(): Promise<Connection> {
    return this.#pool.connect().catch((error) => this.observer.makeRoom(error).then(() => this.#connect()));
  }

  /** The caller must pass the connection to `giveBack`. */
  async first(): Promise<Connection> {
    const { promise, resolve, reject } = Promise.withResolvers<Connection>();
    this.#connect().then(
      (connection) => this.#handOver(connection) || connection.release(),
      (error: unknown) => this.#urgent.delete(resolve) && reject(error),
    );
    this.#urgent.add(resolve);
    return promise;
  }

  /** Ends the use of a connection from `first`. If it is not reusable, the caller closes it. */
  giveBack(connection: Connection, isReusable: boolean): void {
    if (isReusable && this.#handOver(connection)) return;
    const lender = this.#lent.get(connection);
    this.#lent.delete(connection);
    if (lender) lender(isReusable);
    else if (isReusable) connection.release();
  }

  /** Called when the transaction has ended. */
  withdraw(claim: Claim): void {
    this.#isContended ||= this.#claims.has(claim) && claim.request !== undefined;
    this.#claims.delete(claim);
    if (!this.#holders.delete(claim)) claim.reject?.(new Error("The transaction has ended."));
    this.#endWait(claim);
  }

  #handOver(connection: Connection): boolean {
    const [next] = this.#urgent;
    next?.(connection);
    return next !== undefined && this.#urgent.delete(next);
  }
}
