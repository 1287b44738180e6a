import { type Host, within } from "@coterie/node-kit";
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
 * a prepared transaction that the caller would end. Only one spare is open at a time. `connectLike` copies a pooled connection's settings; `release` must close its result.
 */
export function withSpare<Connection extends { release(): void }>(
  pool: Connections<Connection>,
  clock: Host["clock"],
  connectLike: (model: Connection) => Promise<Connection>,
): Connections<Connection> {
  /** Ends the turn of each spare. */
  const spares = new WeakMap<Connection, () => void>();
  let lastTurn: Promise<void> = Promise.resolve();
  let model: Connection | undefined;
  /** A caller may need several connections in a row, and waits for the pool only once. */
  let exhaustedUntil = Number.NEGATIVE_INFINITY;
  return {
    async first() {
      const pooled = pool.first().then((connection) => (model = connection));
      if (model === undefined) return pooled;
      const timeoutMs = clock.now() < exhaustedUntil ? 1 : poolMs;
      const connection = await within(clock, pooled, { timeoutMs }, ignore).catch(ignore);
      if (connection !== undefined) return connection;
      exhaustedUntil = clock.now() + poolMs;
      const [before, turn] = [lastTurn, Promise.withResolvers<void>()];
      lastTurn = turn.promise;
      let isServed = false;
      // A wrapped pool may hide its settings, and the server may be at its limit.
      const opened = before.then(() => (isServed ? undefined : connectLike(model!))).catch(ignore);
      const spare = await Promise.race([opened, pooled.then(ignore, () => opened)]);
      if (!spare) {
        isServed = true;
        void opened.then((late) => late?.release()).then(turn.resolve, turn.resolve);
        return pooled;
      }
      pooled.then((late) => pool.giveBack(late, true), ignore);
      spares.set(spare, turn.resolve);
      return spare;
    },
    giveBack(connection, isReusable) {
      if (!spares.has(connection)) return pool.giveBack(connection, isReusable);
      if (isReusable) connection.release();
      spares.get(connection)!();
    },
  };
}
