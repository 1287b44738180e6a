import { execFileSync, spawnSync } from "node:child_process";
import { chownSync, existsSync, globSync, realpathSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@coterie/test-support";
import type { Servers } from "./servers.ts";

/** The folder of PostgreSQL's programs, which Debian keeps off the path. */
function programs(): string | undefined {
  const folders = [...(process.env.PATH ?? "").split(delimiter), ...globSync("/usr/lib/postgresql/*/bin")];
  const initdb = folders.map((folder) => join(folder, "initdb")).find(existsSync);
  return initdb && dirname(realpathSync(initdb));
}

/** The version of PostgreSQL on this machine; undefined if it is not installed. */
export function postgresVersion(): string | undefined {
  const folder = programs();
  return (
    folder &&
    /\d+\.\d+/.exec(execFileSync(join(folder, "postgres"), ["--version"], { encoding: "utf8" }))?.[0]
  );
}

/** Starts a server with its default settings, which sync each commit. Resolves with its URL. */
export async function startPostgres(servers: Servers): Promise<string> {
  const folder = programs()!;
  const { directory } = servers;
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
  if (user) chownSync(directory, user.uid, user.gid);
  const initial = ["-D", "data", "-U", "bench", "-A", "trust", "--locale=C", "-E", "UTF8"];
  execFileSync(join(folder, "initdb"), initial, { ...user, cwd: directory, stdio: "pipe" });
  const port = await freePort();
  const address = ["-h", "127.0.0.1", "-p", `${port}`];
  servers.start(join(folder, "postgres"), ["-D", "data", "-k", directory, ...address], {}, user);
  for (
    let tries = 0;
    spawnSync(join(folder, "pg_isready"), [...address, "-U", "bench"]).status !== 0;
    tries++
  ) {
    if (tries === 300) throw new Error("PostgreSQL did not start");
    await sleep(100);
  }
  return `postgres://bench@127.0.0.1:${port}/postgres`;
}
