import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import { type Figures, load } from "./group/load.ts";
import type { LinkProxy } from "./proxy/link-proxy.ts";
import { listening } from "./servers.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Etcd3 = any;

const names = ["a", "b", "c"];

/** The version of etcd on this machine; undefined if etcd is not installed. */
export function etcdVersion(): string | undefined {
  const { stdout } = spawnSync("etcd", ["--version"], { encoding: "utf8" });
  return /etcd Version: (\S+)/.exec(stdout ?? "")?.[1];
}

/** The npm package etcd3 for callers that retry by themselves. Its circuit breaker would stop all calls for seconds. */
export function withoutCircuitBreaker(etcd3: Etcd3): Etcd3 {
  const direct = { execute: (call: () => unknown) => call() };
  return {
    Etcd3: class extends etcd3.Etcd3 {
      constructor(options: object) {
        super({ ...options, faultHandling: { global: direct, host: () => direct } });
      }
    },
  };
}

/** Three etcd servers on loopback. This process calls them with the npm package etcd3, like other programs for Node.js. */
export class EtcdGroup implements AsyncDisposable {
  readonly #servers: { readonly args: readonly string[]; process: ChildProcess }[] = [];
  #clients: Etcd3[] = [];
  #directory = "";
  #program = "";
  #proxy: LinkProxy | undefined;

  /** `command` starts a server that takes etcd's flags. With `proxy`, the servers a, b and c reach each other through it. */
  static async start(
    etcd3: { Etcd3: new (options: object) => Etcd3 },
    command: readonly [string, ...string[]] = ["etcd", "--log-level", "error"],
    proxy?: LinkProxy,
  ): Promise<EtcdGroup> {
    const group = new EtcdGroup();
    group.#program = command[0];
    group.#proxy = proxy;
    group.#directory = await mkdtemp(join(tmpdir(), "coterie-bench-etcd-"));
    const ports = await freePorts(6);
    const nodes = names.map((name, i) => ({
      name,
      peer: ports[i]!,
      front: ports[i]!,
      port: ports[3 + i]!,
    }));
    if (proxy) for (const node of nodes) node.front = await proxy.front(node.name, node.peer);
    const scheme = command.includes("--peer-auto-tls") ? "https" : "http";
    const cluster = nodes.map(({ name, front }) => `${name}=${scheme}://127.0.0.1:${front}`).join(",");
    for (const { name, peer, front, port } of nodes) {
      const args = [
        command.slice(1),
        ["--name", name],
        ["--data-dir", join(group.#directory, name)],
        ["--listen-peer-urls", `${scheme}://127.0.0.1:${peer}`],
        ["--initial-advertise-peer-urls", `${scheme}://127.0.0.1:${front}`],
        ["--listen-client-urls", `http://127.0.0.1:${port}`],
        ["--advertise-client-urls", `http://127.0.0.1:${port}`],
        ["--initial-cluster", cluster],
      ].flat();
      const process = spawn(group.#program, args, { stdio: "ignore" });
      group.#servers.push({ args, process });
      await proxy?.identify(name, process.pid!);
    }
    group.#clients = nodes.map(({ port }) => new etcd3.Etcd3({ hosts: `http://127.0.0.1:${port}` }));
    try {
      // After a few refused calls, etcd3 stops trying for some seconds.
      for (const { port } of nodes) await listening(port, 30_000);
      for (const server of nodes.keys()) await group.#whenReady(server);
    } catch (error) {
      await group[Symbol.asyncDispose]();
      throw error;
    }
    return group;
  }

  get pids(): number[] {
    return this.#servers.map(({ process }) => process.pid!);
  }

  async #whenReady(server: number): Promise<void> {
    for (let tries = 0; ; tries++) {
      try {
        await this.#clients[server].put("ready").value("yes");
        return;
      } catch (error) {
        if (tries > 50) throw error;
        await sleep(200);
      }
    }
  }

  /** Returns the etcd3 client with this number, modulo the number of clients. There is one client for each server. */
  client(n: number): Etcd3 {
    return this.#clients[n % this.#clients.length];
  }

  load(kind: "write" | "read", clients: number, durationMs: number): Promise<Figures> {
    const value = Buffer.alloc(100);
    const key = (n: number): string => String(n % 10_000).padStart(8, "0");
    return load(clients, durationMs, (n) => {
      const etcd = this.#clients[n % this.#clients.length];
      return kind === "write" ? etcd.put(key(n)).value(value) : etcd.get(key(n)).buffer();
    });
  }

  /** Acquires and releases a lock per client, or one lock for all clients. Retries, because etcd3 does not wait for a lock. */
  locks(clients: number, durationMs: number, isShared: boolean): Promise<Figures> {
    return load(clients, durationMs, async (n) => {
      const etcd = this.#clients[n % this.#clients.length];
      for (;;)
        try {
          return await etcd.lock(isShared ? "shared" : `lock-${n}`).do(async () => {});
        } catch (error) {
          if (!/acquire a lock/.test((error as Error).message)) throw error;
        }
    });
  }

  /** The number of the server that leads, or -1. */
  async leader(): Promise<number> {
    const status = await Promise.all(this.#clients.map((client) => client.maintenance.status()));
    return status.findIndex(({ header, leader }) => header.member_id === leader);
  }

  kill(server: number): void {
    this.#servers[server]!.process.kill("SIGKILL");
  }

  /** Starts a killed server again, and waits until it has written. */
  async restart(n: number): Promise<void> {
    const server = this.#servers[n]!;
    server.process = spawn(this.#program, server.args, { stdio: "ignore" });
    await this.#proxy?.identify(names[n]!, server.process.pid!);
    await this.#whenReady(n);
  }

  /** Kills the leader, and restarts it later. Resolves with the time until another server grants a lock. */
  async failOver(): Promise<number> {
    const leader = await this.leader();
    const other = this.#clients[(leader + 1) % this.#clients.length];
    this.kill(leader);
    const killedAt = performance.now();
    for (;;)
      try {
        await other.lock(`fail-over-${killedAt}`).do(async () => {});
        break;
      } catch {
        await sleep(10);
      }
    const tookMs = performance.now() - killedAt;
    await this.restart(leader);
    return tookMs;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.close();
    await Promise.all(this.#servers.map(({ process }) => process.kill("SIGKILL") && once(process, "exit")));
    await rm(this.#directory, { recursive: true, force: true });
  }
}
