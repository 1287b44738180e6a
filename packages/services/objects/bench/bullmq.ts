import { type Bench, redisVersion, Servers, startRedis } from "@coterie/bench";
import type { Work } from "./member.ts";

/** Another system, which does one piece of work with each call. */
export interface Peer<Name extends string> extends AsyncDisposable {
  readonly works: Readonly<Record<Name, () => Promise<unknown>>>;
}

interface Job {
  readonly name: string;
  readonly data: { readonly call?: number; readonly key?: string };
}

/**
 * BullMQ on one Redis server that syncs each write. A call to a counter is a job that increments a key, and a workflow is a flow
 * of three jobs in a chain. The worker is in the callers' process and tells them directly, which saves BullMQ's stream of events.
 */
export async function startBullMq(bench: Bench): Promise<Peer<Work> | undefined> {
  const version = redisVersion();
  if (version === undefined) return void bench.note("BullMQ is not measured: install redis-server");
  const [bullmq, ioredis] = [await bench.peer("bullmq"), await bench.peer("ioredis")];
  if (!bullmq || !ioredis) return undefined;
  bench.note(`BullMQ: one Redis ${version} with appendfsync always, without replicas`);
  const servers = await Servers.open();
  const connection = await startRedis(servers, "always");
  const redis = new ioredis.Redis(connection);
  const queue = new bullmq.Queue("jobs", { connection });
  const flows = new bullmq.FlowProducer({ connection });
  const waiting = new Map<number | undefined, () => void>();
  const answer = ({ data }: Job): void => {
    waiting.get(data.call)?.();
    waiting.delete(data.call);
  };
  const perform = async (job: Job): Promise<number> => {
    if (job.name === "step") return 1;
    const count = await redis.incr(job.data.key);
    answer(job);
    return count;
  };
  const worker = new bullmq.Worker("jobs", perform, { connection, concurrency: 64 });
  worker.on("completed", answer);
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

  let calls = 0;
  const request = (put: (call: number) => Promise<unknown>): Promise<unknown> => {
    const call = calls++;
    return Promise.all([new Promise<void>((resolve) => waiting.set(call, resolve)), put(call)]);
  };
  const add = (key: string) => request((call) => queue.add("add", { call, key }, { removeOnComplete: true }));
  const step = (data: Job["data"], ...children: object[]) => ({
    name: "step",
    queueName: "jobs",
    data,
    children,
  });
  return {
    works: {
      "many objects": () => add(`counter-${calls % 999}`),
      "one object": () => add("hot"),
      workflow: () => request((call) => flows.add(step({ call }, step({}, step({}))))),
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([worker.close(), queue.close(), flows.close(), redis.quit()]);
      await servers[Symbol.asyncDispose]();
    },
  };
}
