import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Figures, load } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import * as wire from "../src/gen/etcd.ts";
import { Client } from "../src/run/client.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
export type Etcd3 = any;

/** Both take the same flags. Our server is the built package that users install, not the sources. */
const commands = {
  etcd: ["etcd", "--log-level", "error"],
  coterie: [process.execPath, join(import.meta.dirname, "../dist/run.main.bundle.js")],
} as const;

export function hasEtcd(): boolean {
  return spawnSync("etcd", ["--version"]).status === 0;
}

/** Three servers on loopback, each a process with its own folder, and npm etcd3 as their client. */
export class Servers implements AsyncDisposable {
  /** From the start of the processes until every server has answered a read. */
  startMs = 0;
  readonly #directory: string;
  readonly #processes: ChildProcess[] = [];
  readonly #clients: readonly Etcd3[];

  private constructor(directory: string, clients: readonly Etcd3[]) {
    this.#directory = directory;
    this.#clients = clients;
  }

  static async start(kind: keyof typeof commands, { Etcd3 }: Etcd3): Promise<Servers> {
    const directory = await mkdtemp(join(tmpdir(), `bench-${kind}-`));
    const ports = await freePorts(6);
    const urls = ports.map((port) => `http://127.0.0.1:${port}`);
    const cluster = [0, 1, 2].map((i) => `n${i}=${urls[3 + i]}`).join(",");
    const servers = new Servers(
      directory,
      urls.slice(0, 3).map((hosts) => new Etcd3({ hosts })),
    );
    const began = performance.now();
    for (const i of [0, 1, 2]) {
      const [command, ...args] = commands[kind];
      const flags = {
        name: `n${i}`,
        "data-dir": join(directory, `n${i}`),
        "listen-client-urls": urls[i],
        "advertise-client-urls": urls[i],
        "listen-peer-urls": urls[3 + i],
        "initial-advertise-peer-urls": urls[3 + i],
        "initial-cluster": cluster,
      };
      const given = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value!]);
      servers.#processes.push(spawn(command, [...args, ...given], { stdio: "ignore" }));
    }
    await Promise.all(urls.slice(0, 3).map(answers));
    servers.startMs = performance.now() - began;
    return servers;
  }

  load(kind: "write" | "read", clients: number, durationMs: number): Promise<Figures> {
    const value = Buffer.alloc(100);
    return load(clients, durationMs, (n) => {
      const etcd = this.#clients[n % this.#clients.length];
      const key = String(n % 10_000).padStart(8, "0");
      return kind === "write" ? etcd.put(key).value(value) : etcd.get(key).buffer();
    });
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
    for (const client of this.#clients) client.close();
    for (const process of this.#processes) {
      if (process.exitCode !== null) continue;
      process.kill();
      await once(process, "exit");
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Resolves once the server answers a read. */
async function answers(url: string): Promise<void> {
  for (const until = performance.now() + 60_000; ;)
    try {
      using client = new Client(url);
      await client.call("KV/Range", wire.RangeRequest, wire.RangeResponse, { key: Buffer.from("ready") });
      return;
    } catch (error) {
      if (performance.now() > until) throw error;
      await sleep(20);
    }
}
