import { chmodSync, chownSync, existsSync, globSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { freePorts } from "@coterie/test-support";
import { etcdVersionOf, leaderOf, startCluster } from "./cluster.ts";
import { requireProgram, versionIn } from "./programs.ts";
import { type Daemon, type Scenario, signalProcess, type Testbed } from "./testbed.ts";

const install = "apt-get install patroni postgresql python3-etcd python3-kazoo";

interface Installation {
  readonly patroni: string;
  /** The folder with PostgreSQL's programs. */
  readonly bin: string;
  readonly user: { readonly uid?: number; readonly gid?: number };
}

async function findInstallation(testbed: Testbed): Promise<Installation> {
  const patroni = requireProgram("patroni", install);
  const bin = dirname(requireProgram("pg_controldata", install, globSync("/usr/lib/postgresql/*/bin")));
  if (process.getuid?.() !== 0) return { patroni, bin, user: {} };
  // PostgreSQL refuses to run as root.
  const id = async (flag: string) => Number(await testbed.run("id", [flag, "postgres"]));
  chmodSync(testbed.directory, 0o711);
  return { patroni, bin, user: { uid: await id("-u"), gid: await id("-g") } };
}

/** One Patroni with its PostgreSQL. */
class Database {
  readonly name: string;
  readonly #testbed: Testbed;
  readonly #installation: Installation;
  readonly #port: number;
  readonly #restPort: number;
  #daemon: Daemon | undefined;

  constructor(
    testbed: Testbed,
    installation: Installation,
    name: string,
    ports: readonly number[],
    store: object,
  ) {
    this.name = name;
    this.#testbed = testbed;
    this.#installation = installation;
    [this.#port, this.#restPort] = ports as [number, number];
    const { uid, gid } = installation.user;
    mkdirSync(testbed.path(name), { mode: 0o700 });
    if (uid !== undefined && gid !== undefined) chownSync(testbed.path(name), uid, gid);
    testbed.write(`${name}.yml`, { ...this.#configuration(), ...store });
    testbed.defer(() => this.#signalPostgres("SIGQUIT"));
  }

  #configuration(): object {
    const at = (port: number) => ({ listen: `127.0.0.1:${port}`, connect_address: `127.0.0.1:${port}` });
    const home = this.#testbed.path(this.name);
    return {
      scope: "shop",
      name: this.name,
      restapi: at(this.#restPort),
      watchdog: { mode: "off" },
      bootstrap: {
        // Without synchronous mode, PostgreSQL itself may lose committed rows in a failover.
        dcs: {
          ttl: 30,
          loop_wait: 2,
          retry_timeout: 10,
          synchronous_mode: true,
          postgresql: { use_pg_rewind: true },
        },
        initdb: ["data-checksums", "no-sync"],
      },
      postgresql: {
        ...at(this.#port),
        bin_dir: this.#installation.bin,
        data_dir: join(home, "data"),
        pgpass: join(home, "pgpass"),
        authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
        parameters: { unix_socket_directories: home, shared_buffers: "16MB" },
        pg_hba: [
          "local all all trust",
          "host all all 127.0.0.1/32 trust",
          "host replication all 127.0.0.1/32 trust",
        ],
        basebackup: [{ checkpoint: "fast" }],
      },
    };
  }

  start(): void {
    const { patroni, user } = this.#installation;
    const env = { HOME: this.#testbed.path(this.name) };
    this.#daemon = this.#testbed.start(this.name, patroni, [this.#testbed.path(`${this.name}.yml`)], {
      ...user,
      env,
    });
  }

  /** Kills Patroni first, so that it cannot restart PostgreSQL or give up its lock. */
  async kill(): Promise<void> {
    await this.#daemon?.kill();
    await this.#signalPostgres("SIGKILL");
    this.#testbed.note(`killed ${this.name}`);
  }

  /** Patroni starts PostgreSQL in a session of its own, outside of Patroni's process group. */
  async #signalPostgres(signal: NodeJS.Signals): Promise<void> {
    const file = this.#testbed.path(this.name, "data", "postmaster.pid");
    const pid = existsSync(file) ? Number.parseInt(readFileSync(file, "utf8"), 10) : 0;
    if (pid > 0) signalProcess(pid, signal);
  }

  /** Waits for one of the health checks that load balancers use, such as "primary". */
  async awaitRole(role: string): Promise<void> {
    await this.#testbed.until(`${this.name} is ${role}`, async () => {
      const response = await fetch(`http://127.0.0.1:${this.#restPort}/${role}`, {
        signal: this.#testbed.deadline(),
      });
      await response.arrayBuffer();
      return response.ok;
    });
    this.#testbed.note(`${this.name} is ${role}`);
  }

  sql(statement: string): Promise<string> {
    const target = ["-h", "127.0.0.1", "-p", `${this.#port}`, "-U", "postgres"];
    return this.#testbed.run(join(this.#installation.bin, "psql"), [...target, "-XAtqc", statement]);
  }

  async expectRows(ids: readonly number[]): Promise<void> {
    const present = new Set((await this.sql("select id from orders")).split("\n").map(Number));
    const lost = ids.filter((id) => !present.has(id));
    if (lost.length > 0) throw new Error(`${this.name} lacks ${lost.length} of ${ids.length} committed rows`);
  }
}

/** Commits one row after another until the database fails. */
async function insertRows(database: Database, committed: number[]): Promise<void> {
  try {
    for (let id = 1; ; id++) {
      await database.sql(`insert into orders values (${id})`);
      committed.push(id);
    }
  } catch {
    // The row of the failed statement may or may not exist.
  }
}

export function patroni(server: "etcd" | "zookeeper"): Scenario {
  return async (testbed) => {
    const installation = await findInstallation(testbed);
    testbed.versions.push(
      `Patroni ${versionIn(await testbed.run(installation.patroni, ["--version"]))}`,
      `PostgreSQL ${versionIn(await testbed.run(join(installation.bin, "postgres"), ["--version"]))}`,
    );
    const members = await startCluster(testbed, server);
    const first = await leaderOf(testbed, server, members);
    testbed.versions.push(
      server === "etcd" ? `@coterie/etcd as ${await etcdVersionOf(testbed, first)}` : "@coterie/zookeeper",
    );
    const store = {
      [server === "etcd" ? "etcd3" : "zookeeper"]: { hosts: members.map(({ address }) => address) },
    };
    const ports = await freePorts(4);
    const primary = new Database(testbed, installation, "patroni-1", ports.slice(0, 2), store);
    const replica = new Database(testbed, installation, "patroni-2", ports.slice(2), store);
    primary.start();
    await primary.awaitRole("primary");
    replica.start();
    await replica.awaitRole("synchronous");

    await primary.sql("create table orders (id int primary key)");
    const committed: number[] = [];
    const inserting = insertRows(primary, committed);
    await testbed.until("50 rows are committed", () => committed.length >= 50);
    const leader = await leaderOf(testbed, server, members);
    const killedAt = performance.now();
    await Promise.all([leader.kill(), primary.kill()]);
    await inserting;
    await replica.awaitRole("primary");
    const seconds = Math.round((performance.now() - killedAt) / 1000);
    await testbed.until("the new primary commits a row", () =>
      replica.sql("insert into orders values (0) on conflict do nothing"),
    );
    committed.push(0);
    await replica.expectRows(committed);

    await leader.start();
    primary.start();
    await primary.awaitRole("replica");
    await testbed.until("the old primary has all rows", () => primary.expectRows(committed).then(() => true));
    return `the replica was promoted ${seconds} s after kill -9 of the primary and of our leader (ttl 30 s); all ${committed.length} committed rows are there; the old primary follows`;
  };
}
