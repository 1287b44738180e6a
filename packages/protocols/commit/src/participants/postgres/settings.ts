import type { Server } from "./server.ts";

/** Returns warnings about settings with which the server can lose its part of a committed transaction, or stall. */
export async function warningsAbout(name: string, server: Server): Promise<string[]> {
  const { rows } = await server.ask(
    `SELECT current_setting('fsync') AS fsync, current_setting('synchronous_commit') AS level,
       current_setting('synchronous_standby_names') AS standbys`,
  );
  const { fsync, level, standbys } = rows[0];
  const risk = `${name} can lose its part of a committed transaction`;
  const warnings: string[] = [];
  if (fsync === "off") warnings.push(`${risk} in a power failure. Set fsync = on on the server.`);
  if (standbys !== "" && (level === "off" || level === "local"))
    warnings.push(`${risk} in a failover, because synchronous_commit is ${level}. Set it to on.`);
  if (await server.hasPooler())
    warnings.push(
      `${name} reaches its server through a pooler. Give the pooler as many server connections as the pools of all nodes have, and one more for each pool (default_pool_size in PgBouncer). Otherwise, transactions on one row can block each other until they time out.`,
    );
  return warnings;
}
