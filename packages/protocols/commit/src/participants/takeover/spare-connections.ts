import type { Host } from "@coterie/host";
import { within } from "@coterie/node-kit";
import type { ConnectionQueue } from "../connection-queue.ts";
import { ignore } from "../database-server.ts";

/** Where a participant gets the connections for its own statements. */
export type Connections<Connection extends { release(): void }> = Pick<
  ConnectionQueue<Connection>,
  "first" | "giveBack"
>;

const poolMs = 500;

/**
 * Takes connections from the pool, or opens one beside it if the pool has none. All of the pool's connections may be waiting for
 * the locks that a takeover would free. `connectLike` copies a pooled connection's settings; `release` must close its result.
 */
export function withSpare<Connection extends { release(): void }>(
  pool: Connections<Connection>,
  clock: Host["clock"],
  connectLike: (model: Connection) => Promise<Connection>,
): Connections<Connection> {
  const spares = new WeakSet<Connection>();
  let model: Connection | undefined;
  /** A takeover needs several connections in a row, and waits for the pool only once. */
  let exhaustedUntil = Number.NEGATIVE_INFINITY;
  return {
    async first() {
      const pooled = pool.first().then((connection) => (model = connection));
      if (model === undefined) return pooled;
      const timeoutMs = clock.now() < exhaustedUntil ? 1 : poolMs;
      const connection = await within(clock, pooled, { timeoutMs }, ignore).catch(ignore);
      if (connection !== undefined) return connection;
      exhaustedUntil = clock.now() + poolMs;
      // A wrapped pool may hide its settings, and the server may be at its limit.
      const spare = await connectLike(model).catch(ignore);
      if (spare === undefined) return pooled;
      pooled.then((late) => pool.giveBack(late, true), ignore);
      spares.add(spare);
      return spare;
    },
    giveBack(connection, isReusable) {
      if (!spares.has(connection)) pool.giveBack(connection, isReusable);
      else if (isReusable) connection.release();
    },
  };
}
