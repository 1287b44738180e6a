import { spawnSync } from "node:child_process";
import type { Figures } from "@coterie/bench";
import { type Job, Jobs } from "./jobs.ts";
import { freePort, listening, Servers } from "./servers.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

export function redisVersion(): string | undefined {
  const { stdout } = spawnSync("redis-server", ["--version"], { encoding: "utf8" });
  return /v=(\S+)/.exec(stdout ?? "")?.[1];
}

/** BullMQ on one Redis server, which syncs each write before it answers, or once a second. */
export class BullMq implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #bullmq: Foreign;
  readonly #connection: object;

  private constructor(servers: Servers, bullmq: Foreign, connection: object) {
    this.#servers = servers;
    this.#bullmq = bullmq;
    this.#connection = connection;
  }

  static async start(bullmq: Foreign, sync: "always" | "everysec"): Promise<BullMq> {
    const servers = await Servers.open();
    const port = await freePort();
    const options = { port, bind: "127.0.0.1", dir: servers.directory, appendonly: "yes", appendfsync: sync };
    const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]);
    servers.start("redis-server", [...args, "--save", "", "--maxmemory-policy", "noeviction"]);
    await listening(port);
    return new BullMq(servers, bullmq, { host: "127.0.0.1", port });
  }

  async load(inFlight: number, durationMs: number): Promise<Figures> {
    const connection = this.#connection;
    const jobs = new Jobs();
    const queue = new this.#bullmq.Queue(`jobs-${inFlight}`, { connection });
    const worker = new this.#bullmq.Worker(
      queue.name,
      async ({ data }: { readonly data: Job }) => jobs.had(data),
      { connection, concurrency: inFlight },
    );
    try {
      await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
      return await jobs.load(inFlight, durationMs, (job) =>
        queue.add("job", job, { removeOnComplete: true, removeOnFail: true }),
      );
    } finally {
      await worker.close();
      await queue.close();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#servers[Symbol.asyncDispose]();
  }
}
