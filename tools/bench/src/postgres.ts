import { execFileSync, spawnSync } from "node:child_process";
import { chownSync, existsSync, globSync, realpathSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@coterie/test-support";
import type { Bench } from "./bench.ts";
import type { Servers } from "./servers.ts";

/** With two standbys, a commit waits until one of them has synced it. That is a majority of three servers. */
export type Standbys = 0 | 2;

/** The folder of PostgreSQL's programs, which Debian keeps off the path. */
function programs(): string | undefined {
  const folders = [...(process.env.PATH ?? "").split(delimiter), ...globSync("/usr/lib/postgresql/*/bin")];
  const initdb = folders.map((folder) => join(folder, "initdb")).find(existsSync);
  return initdb && dirname(realpathSync(initdb));
}

/**
 * Starts a server for the peer with this name. It has its default settings, which sync each commit. Resolves with its URL, or
 * with undefined if PostgreSQL is not installed.
 */
export async function startPostgres(
  bench: Bench,
  peer: string,
  servers: Servers,
  standbys: Standbys,
): Promise<string | undefined> {
  const folder = programs();
  if (folder === undefined)
    return void bench.note(`${peer} is not measured: install Debian's package postgresql`);
  const { directory } = servers;
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
  if (user) chownSync(directory, user.uid, user.gid);
  const run = (program: string, ...args: string[]): string =>
    execFileSync(join(folder, program), args, {
      ...user,
      cwd: directory,
      encoding: "utf8",
      stdio: "pipe",
    }).trim();
  const start = async (data: string, ...options: string[]): Promise<string> => {
    const port = await freePort();
    const address = ["-h", "127.0.0.1", "-p", `${port}`];
    servers.start(join(folder, "postgres"), ["-D", data, "-k", directory, ...address, ...options], {}, user);
    await until(
      "PostgreSQL did not start",
      () => spawnSync(join(folder, "pg_isready"), [...address, "-U", "bench"]).status === 0,
    );
    return `postgres://bench@127.0.0.1:${port}/postgres`;
  };

  run("initdb", "-D", "primary", "-U", "bench", "-A", "trust", "--locale=C", "-E", "UTF8");
  const url = await start("primary", "-c", `synchronous_standby_names=${standbys > 0 ? "ANY 1 (*)" : ""}`);
  for (let i = 0; i < standbys; i++) {
    run("pg_basebackup", "-d", url, "-D", `standby-${i}`, "--write-recovery-conf", "--checkpoint=fast");
    await start(`standby-${i}`);
  }
  const query = (sql: string): string => run("psql", "--no-psqlrc", "-At", "-d", url, "-c", sql);
  const confirming =
    "select count(*) from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'";
  await until("the standbys of PostgreSQL do not confirm commits", () => query(confirming) === `${standbys}`);
  const replicas = standbys > 0 ? `${standbys} standbys, of which one must confirm` : "no standby";
  bench.note(`${peer}: PostgreSQL ${query("show server_version").split(" ")[0]} with ${replicas}`);
  return url;
}

async function until(failure: string, holds: () => boolean): Promise<void> {
  for (let tries = 0; !holds(); tries++) {
    if (tries === 300) throw new Error(failure);
    await sleep(100);
  }
}
