/**
 * Shares a pool between new transactions and the participant's own statements, which go first. Transactions that wait for a lock
 * may fill the pool and its queue, while the statement that would release the lock needs a connection too.
 */
export class ConnectionQueue<Connection extends { release(): void }> {
  readonly #connect: () => Promise<Connection>;
  /** Each of these has one request in the pool's queue, but takes the first connection that arrives for any request. */
  readonly #urgent: Set<(connection: Connection) => void> = new Set();

  constructor(connect: () => Promise<Connection>) {
    this.#connect = connect;
  }

  async forTransaction(): Promise<Connection> {
    for (;;) {
      const connection = await this.#connect();
      if (!this.#handOver(connection)) return connection;
    }
  }

  async first(): Promise<Connection> {
    const { promise, resolve, reject } = Promise.withResolvers<Connection>();
    const request = this.#connect();
    this.#urgent.add(resolve);
    request.then(
      (connection) => {
        if (!this.#handOver(connection)) connection.release();
      },
      (error: unknown) => {
        this.#urgent.delete(resolve);
        reject(error);
      },
    );
    return promise;
  }

  #handOver(connection: Connection): boolean {
    const [next] = this.#urgent;
    if (next === undefined) return false;
    this.#urgent.delete(next);
    next(connection);
    return true;
  }
}
