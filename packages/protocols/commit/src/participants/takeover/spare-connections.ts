import { endsWithin, type Host } from "@coterie/host";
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
  return {
    async first() {
      const pooled = pool.first().then((connection) => (model = connection));
      if (model === undefined || (await endsWithin(clock, pooled, { timeoutMs: poolMs }))) return pooled;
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
