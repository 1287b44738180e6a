// A client behind the load balancer. Its argument is its name. The client `web` only starts jobs and workflows; all others run them.
import { flushCompileCache } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { type Holding, LockLostError } from "@coterie/coordination";
import * as library from "../../src/index.ts";
import { loadCalls } from "../load-calls.ts";
import { serveCalls } from "../serve-calls.ts";
import { type Event, note, now } from "./journal.ts";

const name = process.argv[2]!;
const isWorker = name !== "web";
const record = (event: Event, at?: number): void => note(process.env.JOURNAL!, name, event, at);
let isClosing = false;

const cluster = await library.openCluster();
const { tasks, coordination } = await cluster.services(["tasks", "coordination"]);

/** Notes again and again that the lock is held. */
async function hold({ name: lock, token, signal }: Holding, forMs: number, everyMs: number): Promise<void> {
  for (let at = now(), until = at + forMs; at < until; at = now()) {
    const connection = cluster.metrics().client_connections_total!;
    // Timers run in order. So if the lease was over at that time, the signal is aborted first, even after a suspension.
    await sleep(everyMs, null, { signal });
    record({ type: "held", lock, token, connection }, at);
  }
}

/** Holds a lock for a while, and raises a counter that only the lock protects. */
async function count(holding: Holding): Promise<void> {
  const { name: lock, token } = holding;
  const value = Number((await coordination.files.read(`/${lock}`))?.content ?? 0) + 1;
  await hold(holding, Math.random() < 0.05 ? 5_000 : 200, 100);
  await coordination.files.write(`/${lock}`, String(value), { holding });
  record({ type: "counted", lock, token, value });
}

async function keepLocking(lock: string, work: (holding: Holding) => Promise<void>): Promise<void> {
  while (!isClosing)
    await coordination
      .withLock(lock, work, { timeoutMs: Number.POSITIVE_INFINITY })
      .catch((error: unknown) => {
        if (error instanceof LockLostError) record({ type: "lost", lock });
        else if (!isClosing) console.error(`withLock(${lock}): ${error}`);
        return sleep(100);
      });
}

const load = await loadCalls(cluster, { library, isWorker, onWork: record });
const ownLock = Promise.withResolvers<void>();
void keepLocking(`own/${name}`, (holding) => {
  ownLock.resolve();
  return hold(holding, Number.POSITIVE_INFINITY, 500);
});

if (isWorker) {
  await tasks.work("tick", ({ id, scheduledAt }) =>
    record({ type: "tick", id, scheduledAt: Number(scheduledAt) }),
  );
  tasks.every("tick", "* * * * * *", null, { catchUp: "all" });
  for (const lock of ["a", "b"]) void keepLocking(lock, count);
} else {
  // Killed workers must not use up a job's attempts.
  await tasks.configure("tick", { attemptsMax: 1_000, lostAttemptsMax: 1_000 });
}

/** Only waits for changes, so the load balancer ends its connections. */
const idle = isWorker ? undefined : await (await library.openCluster()).coordination();
const changes = idle?.files.watch("/news")[Symbol.asyncIterator]();
const firstChange = changes?.next();

const calls = {
  ...load,
  ready: () => ownLock.promise,
  waitingTicks: async () => (await tasks.counts("tick")).waiting,
  /** Whether the idle client's watch still works. */
  async isIdleClientTold() {
    await coordination.files.write("/news", "");
    return (await Promise.race([firstChange, sleep(20_000)])) !== undefined;
  },
};
export type Calls = typeof calls;

flushCompileCache();
serveCalls(calls, () => {
  isClosing = true;
  return cluster.close();
});
