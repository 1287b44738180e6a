import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createConnection, createPool, type Pool, type PoolOptions } from "mysql2/promise";
import { findProgram } from "./find-program.ts";

const server = findProgram("mariadbd");
const installer = findProgram("mariadb-install-db");

export const hasMariadb: boolean = server !== undefined && installer !== undefined;

/** .ci/install puts MySQL into out/mysql. MariaDB installs a link with the name `mysqld` too. */
const mysqld = [join(import.meta.dirname, "../../../../../out/mysql/bin/mysqld"), findProgram("mysqld")].find(
  (file) => file !== undefined && existsSync(file) && !realpathSync(file).endsWith("mariadbd"),
);

export type Flavor = "MariaDB" | "MySQL";
export const isInstalled: Readonly<Record<Flavor, boolean>> = {
  MariaDB: hasMariadb,
  MySQL: mysqld !== undefined,
};

/** A MariaDB or MySQL server in a temporary folder. By default, it listens only on a socket there. */
export class MariadbServer implements AsyncDisposable {
  readonly folder: string;
  readonly #pools: Pool[] = [];
  #process: ChildProcess | undefined;

  readonly #flavor: Flavor;
  readonly #settings: readonly string[];

  private constructor(folder: string, flavor: Flavor, settings: readonly string[]) {
    this.folder = folder;
    this.#flavor = flavor;
    this.#settings = settings;
  }

  static async create(
    flavor: Flavor = "MariaDB",
    settings: readonly string[] = ["--skip-networking"],
  ): Promise<MariadbServer> {
    const made = new MariadbServer(await mkdtemp(join(tmpdir(), "mariadb-")), flavor, settings);
    if (flavor === "MariaDB")
      await promisify(execFile)(installer!, [...made.#options, "--auth-root-authentication-method=normal"]);
    else {
      const init = join(made.folder, "init.sql");
      await writeFile(init, "CREATE DATABASE test;\n");
      await promisify(execFile)(mysqld!, [...made.#options, "--initialize-insecure", `--init-file=${init}`]);
    }
    await made.start();
    return made;
  }

  /** Small buffers and files let the server start quickly. */
  get #options(): string[] {
    return [
      "--no-defaults",
      `--datadir=${join(this.folder, "data")}`,
      // A starting server deletes the temporary tables in this folder, even those of other servers.
      `--tmpdir=${this.folder}`,
      `--user=${userInfo().username}`,
      "--innodb-buffer-pool-size=16M",
      "--innodb-log-buffer-size=2M",
      "--innodb-use-native-aio=0",
      ...(this.#flavor === "MariaDB"
        ? ["--innodb-log-file-size=4M", "--aria-pagecache-buffer-size=1M"]
        : ["--loose-mysqlx=0"]),
      "--key-buffer-size=64K",
    ];
  }

  async start(): Promise<void> {
    const options = [...this.#options, ...this.#settings, `--socket=${this.address.socketPath}`];
    this.#process = spawn(this.#flavor === "MariaDB" ? server! : mysqld!, options, {
      cwd: this.folder,
      stdio: "ignore",
    });
    for (let tries = 0; ; tries++) {
      try {
        return await (await createConnection(this.address)).end();
      } catch (error) {
        if (tries === 1_200 || this.#process.exitCode !== null) throw error;
        await sleep(100);
      }
    }
  }

  get pid(): number {
    return this.#process!.pid!;
  }

  get address(): { socketPath: string; user: string; database: string } {
    return { socketPath: join(this.folder, "socket"), user: "root", database: "test" };
  }

  /** A pool that is closed with the server. */
  pool(options: PoolOptions = {}): Pool {
    const pool = createPool({ ...this.address, ...options });
    this.#pools.push(pool);
    return pool;
  }

  /** Sends SIGKILL at once, and resolves when the process has ended. */
  async kill(signal: "SIGKILL" = "SIGKILL"): Promise<void> {
    const running = this.#process;
    this.#process = undefined;
    if (running === undefined || running.exitCode !== null || running.signalCode !== null) return;
    const ended = once(running, "exit");
    running.kill(signal);
    await ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    for (const pool of this.#pools) pool.end().catch(() => {});
    await rm(this.folder, { recursive: true, force: true });
  }
}
