import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import { Client } from "../test/support/client.ts";

/** The path in Debian's package `zookeeper`. */
const jar = "/usr/share/java/zookeeper.jar";

/** Whether ZooKeeper is installed. */
export function hasZooKeeper(): boolean {
  return existsSync(jar) && spawnSync("java", ["-version"]).status === 0;
}

/** The command that starts a server with a `zoo.cfg`. */
type Start = (file: string) => readonly [command: string, ...args: string[]];

const starts = {
  zookeeper: (file) => [
    "java",
    "-Xmx512m",
    "-cp",
    jar,
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    file,
  ],
  // The built package that users install, not the sources.
  coterie: (file) => [
    process.execPath,
    join(import.meta.dirname, "../dist/coterie-zookeeper.cjs"),
    file,
    "--protocol",
    "zab",
    "--insecure",
  ],
} satisfies Record<string, Start>;

/** Three servers on loopback, each a process with its own folder and `zoo.cfg`. */
export class Servers implements AsyncDisposable {
  readonly addresses: readonly string[];
  /** From the start of the processes until every server has opened a session. */
  startMs = 0;
  readonly #directory: string;
  readonly #processes: ChildProcess[] = [];

  private constructor(directory: string, addresses: readonly string[]) {
    this.#directory = directory;
    this.addresses = addresses;
  }

  static async start(kind: keyof typeof starts): Promise<Servers> {
    const directory = await mkdtemp(join(tmpdir(), `bench-${kind}-`));
    const ports = await freePorts(9);
    const addresses = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
    const ensemble = [0, 1, 2].map((i) => `server.${i + 1}=127.0.0.1:${ports[3 + i]}:${ports[6 + i]}`);
    const files = await Promise.all(
      [0, 1, 2].map(async (i) => {
        const data = join(directory, `${i + 1}`);
        await mkdir(data);
        await writeFile(join(data, "myid"), `${i + 1}`);
        const settings = {
          tickTime: 2_000,
          initLimit: 10,
          syncLimit: 5,
          dataDir: data,
          clientPort: ports[i],
          clientPortAddress: "127.0.0.1",
          "admin.enableServer": false,
          maxClientCnxns: 0,
        };
        const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
        await writeFile(`${data}.cfg`, [...lines, ...ensemble].join("\n"));
        return `${data}.cfg`;
      }),
    );
    const servers = new Servers(directory, addresses);
    const began = performance.now();
    for (const file of files) {
      const [command, ...args] = starts[kind](file);
      servers.#processes.push(spawn(command, args, { stdio: "ignore" }));
    }
    await Promise.all(addresses.map((address) => answers(address)));
    servers.startMs = performance.now() - began;
    return servers;
  }

  /** The processor time of all three so far. On a busy machine it says more than the number of calls. */
  async processorMs(): Promise<number> {
    const ticks = this.#processes.map(async ({ pid }) => {
      // The fields after the name, which may contain spaces: the 14th and 15th, in hundredths of a second.
      const fields = (await readFile(`/proc/${pid}/stat`, "utf8")).replace(/^.*\) /, "").split(" ");
      return Number(fields[11]) + Number(fields[12]);
    });
    return (await Promise.all(ticks)).reduce((sum, one) => sum + 10 * one, 0);
  }

  /** The resident memory of all three. */
  async bytes(): Promise<number> {
    const each = this.#processes.map(async ({ pid }) => {
      const status = await readFile(`/proc/${pid}/status`, "utf8");
      return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) * 1_024;
    });
    return (await Promise.all(each)).reduce((sum, one) => sum + one, 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.#processes) {
      if (process.exitCode !== null) continue;
      process.kill();
      await once(process, "exit");
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}

async function answers(address: string): Promise<void> {
  for (const until = performance.now() + 60_000; ;) {
    try {
      await using client = await Client.connect(address);
      if (client.session !== 0n) return await client.close();
    } catch (error) {
      if (performance.now() > until) throw error;
    }
    await sleep(20);
  }
}
