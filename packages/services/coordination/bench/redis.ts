import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { type Figures, load } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";

// biome-ignore lint/suspicious/noExplicitAny: peers, whose types are not installed here.
type Foreign = any;

/** Whether there is a Redis to measure. */
export function redisVersion(): string | undefined {
  const { stdout } = spawnSync("redis-server", ["--version"], { encoding: "utf8" });
  return /v=(\S+)/.exec(stdout ?? "")?.[1];
}

/** Three Redis servers that know nothing of each other and write nothing to the disk, with npm redlock over them. */
export class RedisGroup implements AsyncDisposable {
  readonly #servers: readonly ChildProcess[];
  readonly #clients: readonly Foreign[];
  readonly #redlock: Foreign;

  private constructor(servers: readonly ChildProcess[], clients: readonly Foreign[], redlock: Foreign) {
    this.#servers = servers;
    this.#clients = clients;
    this.#redlock = redlock;
  }

  static async start(ioredis: Foreign, redlock: Foreign): Promise<RedisGroup> {
    const ports = await freePorts(3);
    const servers = ports.map((port) =>
      spawn(
        "redis-server",
        ["--port", `${port}`, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"],
        {
          stdio: "ignore",
        },
      ),
    );
    const clients = ports.map((port) => new ioredis.default({ host: "127.0.0.1", port }));
    // Until the servers listen; a call that fails says so itself.
    for (const client of clients) client.on("error", () => {});
    await Promise.all(clients.map((client) => client.ping()));
    const Redlock = redlock.default;
    return new RedisGroup(servers, clients, new Redlock(clients, { retryCount: 0 }));
  }

  /** It does not wait for its turn: a lock that is taken is asked for again. */
  locks(clients: number, durationMs: number, isShared: boolean): Promise<Figures> {
    return load(clients, durationMs, async (n) => {
      for (;;)
        try {
          const lock = await this.#redlock.lock(isShared ? "shared" : `lock-${n}`, 10_000);
          return await lock.unlock();
        } catch (error) {
          if ((error as Error).name !== "LockError") throw error;
        }
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.disconnect();
    for (const server of this.#servers) {
      server.kill();
      await once(server, "exit");
    }
  }
}
