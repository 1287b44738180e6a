import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Figures, load } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

/** Where Debian's package `zookeeper` has it. */
const jar = "/usr/share/java/zookeeper.jar";

/** Whether there is a ZooKeeper to measure. */
export function hasZooKeeper(): boolean {
  return existsSync(jar) && spawnSync("java", ["-version"]).status === 0;
}

/** Three ZooKeeper servers, and the lock of its own documentation: the lowest sequential child holds it. */
export class ZooKeeperGroup implements AsyncDisposable {
  readonly #servers: ChildProcess[] = [];
  #clients: Foreign[] = [];
  #directory = "";
  /** Uncontended locks, one for each client: each is a node with children. */
  readonly #free: string[] = [];

  static async start(zookeeper: Foreign): Promise<ZooKeeperGroup> {
    const group = new ZooKeeperGroup();
    group.#directory = await mkdtemp(join(tmpdir(), "coterie-bench-zookeeper-"));
    const ports = await freePorts(9);
    const servers = [0, 1, 2].map((i) => `server.${i + 1}=127.0.0.1:${ports[3 + i]}:${ports[6 + i]}`);
    for (const i of [0, 1, 2]) {
      const directory = join(group.#directory, `${i + 1}`);
      await mkdir(directory);
      await writeFile(join(directory, "myid"), `${i + 1}`);
      const settings = [
        "tickTime=2000",
        "initLimit=10",
        "syncLimit=5",
        `dataDir=${directory}`,
        `clientPort=${ports[i]}`,
        "clientPortAddress=127.0.0.1",
        "admin.enableServer=false",
        "maxClientCnxns=0",
        ...servers,
      ];
      await writeFile(`${directory}.cfg`, settings.join("\n"));
      const main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
      group.#servers.push(
        spawn("java", ["-Xmx512m", "-cp", jar, main, `${directory}.cfg`], { stdio: "ignore" }),
      );
    }
    const { createClient } = zookeeper.default;
    group.#clients = ports
      .slice(0, 3)
      .map((port) => createClient(`127.0.0.1:${port}`, { sessionTimeout: 30_000 }));
    await Promise.all(
      group.#clients.map(async (client) => {
        client.connect();
        await once(client, "connected", { signal: AbortSignal.timeout(60_000) });
      }),
    );
    await call(group.#clients[0], "create", "/shared");
    return group;
  }

  locks(clients: number, durationMs: number, isShared: boolean): Promise<Figures> {
    return load(clients, durationMs, async (n) => {
      const client = this.#clients[n % this.#clients.length];
      if (isShared) return await lock(client, "/shared");
      const name = this.#free.pop() ?? (await call(client, "create", `/lock-${n}`));
      await lock(client, name);
      this.#free.push(name);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.close();
    for (const server of this.#servers) {
      server.kill();
      await once(server, "exit");
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}

function call(client: Foreign, method: string, ...args: unknown[]): Promise<Foreign> {
  return new Promise((resolve, reject) =>
    client[method](...args, (error: unknown, answer: unknown) => (error ? reject(error) : resolve(answer))),
  );
}

const ephemeralSequential = 3;

async function lock(client: Foreign, path: string): Promise<void> {
  const mine = await call(client, "create", `${path}/n-`, Buffer.alloc(0), ephemeralSequential);
  for (;;) {
    const children: string[] = (await call(client, "getChildren", path)).sort();
    const place = children.indexOf(mine.slice(path.length + 1));
    if (place === 0) break;
    await new Promise<void>((resolve, reject) =>
      client.exists(
        `${path}/${children[place - 1]}`,
        () => resolve(),
        (error: unknown, found: unknown) => {
          if (error) reject(error);
          else if (!found) resolve();
        },
      ),
    );
  }
  await call(client, "remove", mine, -1);
}
