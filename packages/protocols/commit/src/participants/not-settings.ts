import { refuse } from "./driver-query.ts";
import type { Perform } from "./participant.ts";

const ownConnections =
  "The library has taken the result of asPgPool or asMysqlPool for connection settings. Its own connections would not be part of the transaction. Pass the result as the library's pool, or use asPrismaAdapter for Prisma.";

/**
 * Returns the properties that stop a library which takes a pool for settings, and would connect to a default address. `pg` and
 * `mysql2` call the setting `stream` to connect, and postgres.js calls `socket`. They are enumerable, because settings are copied.
 */
export function notSettings(perform: Perform): Record<"stream" | "socket", () => never> {
  const connect = (): never => {
    throw refuse(perform, ownConnections);
  };
  return { stream: connect, socket: connect };
}
