import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, globSync, realpathSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { Pool } from "pg";
import { until } from "./until.ts";

const execute = promisify(execFile);

/** Debian and others install the server programs in a folder that is rarely on the PATH. */
const folders = [...(process.env.PATH ?? "").split(delimiter), ...globSync("/usr/lib/postgresql/*/bin")];

/** The folder of `initdb` and `postgres`; undefined if PostgreSQL is not installed. */
export const postgresPrograms: string | undefined = folders.find(
  (folder) => existsSync(join(folder, "initdb")) && existsSync(join(folder, "postgres")),
);

/** PostgreSQL refuses to run as root, so the files belong to an unprivileged user. */
const unprivileged = { uid: 65_534, gid: 65_534 };
export const user: Partial<typeof unprivileged> = process.getuid?.() === 0 ? unprivileged : {};

/** A PostgreSQL server in a temporary folder that listens only on a socket there. */
export class PostgresServer implements AsyncDisposable {
  readonly folder: string;
  readonly #pools: Pool[] = [];
  #process: ChildProcess | undefined;

  readonly #fsync: "on" | "off";

  private constructor(folder: string, fsync: "on" | "off") {
    this.folder = folder;
    this.#fsync = fsync;
  }

  /** Without `fsync` by default: tests kill processes, never the machine. */
  static async create({ fsync = "off" }: { readonly fsync?: "on" | "off" } = {}): Promise<PostgresServer> {
    const folder = await mkdtemp(join(tmpdir(), "pg-"));
    if (process.getuid?.() === 0) chownSync(folder, unprivileged.uid, unprivileged.gid);
    const options = [
      "-D",
      join(folder, "data"),
      "-U",
      "coterie",
      "-A",
      "trust",
      "-N",
      "--locale=C",
      "-E",
      "UTF8",
    ];
    await execute(join(postgresPrograms!, "initdb"), options, { ...user, cwd: folder });
    const server = new PostgresServer(folder, fsync);
    await server.start();
    return server;
  }

  /** Returns a standby that has the server's current data and receives no further changes. */
  laggingReplica(): Promise<PostgresServer> {
    return this.#replica([]);
  }

  /** Returns a standby for which each commit waits. Once it is promoted, its own commits wait for such a standby too. */
  async synchronousStandby(): Promise<PostgresServer> {
    const pool = this.pool(1);
    await pool.query("ALTER SYSTEM SET synchronous_standby_names = 'walreceiver'");
    await pool.query("SELECT pg_reload_conf()");
    const standby = await this.#replica(["--write-recovery-conf"]);
    const synchronous = "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync' AND state = 'streaming'";
    await until(async () => (await pool.query(synchronous)).rowCount).catch(async (error: unknown) => {
      await standby[Symbol.asyncDispose]();
      throw error;
    });
    return standby;
  }

  async #replica(flags: readonly string[]): Promise<PostgresServer> {
    const folder = await mkdtemp(join(tmpdir(), "pg-"));
    if (process.getuid?.() === 0) chownSync(folder, unprivileged.uid, unprivileged.gid);
    const options = ["-h", this.folder, "-U", "coterie", "-D", "data", "-N", "-c", "fast", "--no-manifest"];
    const programs = dirname(realpathSync(join(postgresPrograms!, "initdb")));
    await execute(join(programs, "pg_basebackup"), [...options, ...flags], { ...user, cwd: folder });
    await writeFile(join(folder, "data/standby.signal"), "");
    if (process.getuid?.() === 0)
      chownSync(join(folder, "data/standby.signal"), unprivileged.uid, unprivileged.gid);
    const replica = new PostgresServer(folder, this.#fsync);
    await replica.start();
    return replica;
  }

  get pid(): number {
    return this.#process!.pid!;
  }

  async start(): Promise<void> {
    const settings = {
      listen_addresses: "",
      unix_socket_directories: this.folder,
      max_connections: 300,
      max_prepared_transactions: 128,
      fsync: this.#fsync,
      shared_buffers: "16MB",
    };
    const options = Object.entries(settings).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
    const program = join(postgresPrograms!, "postgres");
    this.#process = undefined;
    for (let tries = 0; ; tries++) {
      // The server refuses to start while processes of a killed server are still running.
      if (this.#process?.exitCode !== null)
        this.#process = spawn(program, ["-D", join(this.folder, "data"), ...options], {
          ...user,
          cwd: this.folder,
          stdio: "ignore",
        });
      await new Promise((resolve) => setTimeout(resolve, 100));
      const pool = new Pool(this.address);
      pool.on("error", () => {});
      try {
        await pool.query("SELECT 1");
        return;
      } catch (error) {
        if (tries === 600) throw error;
      } finally {
        await pool.end();
      }
    }
  }

  get address(): { host: string; user: string; database: string } {
    return { host: this.folder, user: "coterie", database: "postgres" };
  }

  /** A pool that is closed with the server. */
  pool(max: number = 10): Pool {
    const pool = new Pool({ ...this.address, max });
    pool.on("error", () => {});
    this.#pools.push(pool);
    return pool;
  }

  /** Like `kill`, but synchronous, so that this process does nothing in the meantime. */
  killNow(): void {
    const script = 'kill -QUIT "$0"; while ps -o stat= -p "$0" | grep -qv Z; do sleep 0.01; done';
    spawnSync("sh", ["-c", script, String(this.#process!.pid)]);
  }

  /** Stops the server without a shutdown, so that it recovers from its log when it starts again. */
  async kill(signal: "SIGQUIT" | "SIGKILL" = "SIGQUIT"): Promise<void> {
    const server = this.#process;
    this.#process = undefined;
    if (server === undefined || server.exitCode !== null || server.signalCode !== null) return;
    const gone = once(server, "exit");
    server.kill(signal);
    await gone;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    // Not awaited, since broken connections are never returned to their pool.
    for (const pool of this.#pools.splice(0)) void pool.end();
    await rm(this.folder, { recursive: true, force: true });
  }
}

let shared: Promise<readonly [PostgresServer, PostgresServer]> | undefined;

/** Two servers for all tests of a file that run one after another. Each test creates its own tables. */
export function sharedServers(): Promise<readonly [PostgresServer, PostgresServer]> {
  shared ??= Promise.all([PostgresServer.create(), PostgresServer.create()]);
  return shared;
}

export async function stopSharedServers(): Promise<void> {
  for (const server of (await shared) ?? []) await server[Symbol.asyncDispose]();
}
