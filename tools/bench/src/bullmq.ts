import { equal, ok } from "node:assert/strict";
import type { Bench } from "./bench.ts";
import { Calls } from "./calls.ts";
import { redisVersion, startRedis } from "./redis.ts";
import { Servers } from "./servers.ts";

/** Each method does one piece of work, and checks its result. */
export interface BullMq extends AsyncDisposable {
  readonly pids: readonly number[];
  /** Runs a job, and waits until its result is stored. */
  job(): Promise<void>;
  /** Runs a job that increments one of this many keys, like a call to an object. */
  increment(keys: number): Promise<void>;
  /** Runs a flow of three jobs in a chain. */
  workflow(): Promise<void>;
}

interface Job {
  readonly name: "job" | "increment" | "step";
  readonly data: { readonly call: number; readonly key?: string; readonly step?: number };
}

const text = "x".repeat(100);

/**
 * BullMQ on one Redis server. The worker is in the callers' process and tells them directly, which saves BullMQ's stream of
 * events. The suite needs the peers bullmq and ioredis. Resolves with undefined if something is not installed.
 */
export async function startBullMq(bench: Bench, sync: "always" | "default"): Promise<BullMq | undefined> {
  const version = redisVersion();
  if (version === undefined)
    return void bench.note("BullMQ is not measured: install Debian's package redis-server");
  const [bullmq, ioredis] = [await bench.peer("bullmq"), await bench.peer("ioredis")];
  if (!bullmq || !ioredis) return undefined;
  bench.note(
    `BullMQ: one Redis ${version} with ${sync === "always" ? "appendfsync always" : "its default settings"}`,
  );
  const servers = await Servers.open();
  const connection = await startRedis(servers, sync);
  const redis = new ioredis.Redis(connection);
  const queue = new bullmq.Queue("jobs", { connection });
  const flows = new bullmq.FlowProducer({ connection });
  const calls = new Calls();
  /** The number of steps that each flow has done in the right order. */
  const steps = new Map<number, number>();
  const perform = async ({ name, data: { call, key, step } }: Job): Promise<number> => {
    if (name === "job") return call + 1;
    if (name === "increment") {
      const count = await redis.incr(key);
      calls.answer(call, count);
      return count;
    }
    const done = steps.get(call) ?? 0;
    if (step === 3) steps.delete(call);
    else if (step === done + 1) steps.set(call, step);
    return done + 1;
  };
  const worker = new bullmq.Worker("jobs", perform, { connection, concurrency: 64 });
  worker.on("completed", ({ name, data }: Job, result: number) => {
    if (name === "job" || data.step === 3) calls.answer(data.call, result);
  });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

  const chain = (call: number, step: number): object => ({
    name: "step",
    queueName: "jobs",
    data: { call, step },
    children: step > 1 ? [chain(call, step - 1)] : [],
  });
  const counts = new Map<string, number>();
  let increments = 0;
  return {
    pids: servers.pids,
    job: () => calls.addOne((call) => queue.add("job", { call, text })),
    async increment(keys) {
      const key = `counter-${increments++ % keys}`;
      const before = counts.get(key) ?? 0;
      const count = (await calls.make((call) =>
        queue.add("increment", { call, key }, { removeOnComplete: true }),
      )) as number;
      ok(count > before);
      counts.set(key, count);
    },
    workflow: async () => equal(await calls.make((call) => flows.add(chain(call, 3))), 3),
    async [Symbol.asyncDispose]() {
      await Promise.all([worker.close(), queue.close(), flows.close(), redis.quit()]);
      await servers[Symbol.asyncDispose]();
    },
  };
}
