import { type Figures, Servers, startRedis } from "@coterie/bench";
import { type Job, Jobs } from "./jobs.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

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
    return new BullMq(servers, bullmq, await startRedis(servers, sync));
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
