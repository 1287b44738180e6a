// A node with default settings that writes large values to all services. Environment variables configure it.
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { openApplication } from "../../simulation/workload/application.ts";
import * as library from "../../src/index.ts";
import { callsOf } from "../load-calls.ts";
import { serveCalls } from "../serve-calls.ts";

const cluster = await library.openCluster();
// No supervisor restarts a node in this trial, so a node that stops ends the trial.
cluster.host.failed.addEventListener("abort", () => setImmediate(() => process.exit(1)));
const names = ["store", "tasks", "queues", "coordination", "documents"] as const;
const { store, tasks, queues, coordination, documents } = await cluster.services(names);
const definitions = {
  page: library.defineObject({
    initial: "",
    methods: {
      set(object, text: string): void {
        object.state = text;
      },
    },
  }),
  report: library.defineWorkflow({ run: (run, text: string) => run.step("count", () => text.length) }),
};
const application = await openApplication(cluster, { library, isWorker: true, definitions });
const { objects } = application;
await tasks.work("resize", () => {});

const wait = { timeoutMs: 60_000 };
const textOf = (length: number): string => randomBytes((length * 3) / 4).toString("base64");
const someName = (): string => `large-${randomInt(20)}`;
const isFull = (error: unknown): boolean => /is full|are full|quota/i.test(String(error));

/** Only the history and the finished work grow through these writes. */
const writes: readonly (readonly [bytes: number, write: (text: string) => Promise<unknown>])[] = [
  [400_000, (text) => store.put(someName(), text, wait)],
  [400_000, (text) => tasks.run("resize", text, wait)],
  [60_000, (text) => objects.call("page", someName(), "set", [text], wait)],
  [60_000, (text) => objects.call("report", randomUUID(), "start", [text], wait).then(() => {})],
  [60_000, (text) => coordination.files.write(`/${someName()}`, text, wait)],
  [200, (text) => documents.use(someName(), (one) => void ("insert" in one && one.insert(0, text)))],
];

/** Resolves with the number of writes before the refusal. */
async function untilFull(write: (number: number) => Promise<unknown>): Promise<number> {
  let [next, count] = [0, 0];
  const lane = async (): Promise<void> => {
    try {
      for (; ; count++) await write(next++);
    } catch (error) {
      if (!isFull(error)) throw error;
    }
  };
  await Promise.all(Array.from({ length: 16 }, lane));
  return count;
}

const calls = {
  ...callsOf(application),
  ready: () => cluster.ready({ timeoutMs: 120_000 }),
  status: async () => cluster.status(),
  /** Resolves with the errors. */
  async churn(bytes: number): Promise<string[]> {
    const errors: string[] = [];
    for (let left = bytes; left > 0 && errors.length < 100;)
      await Promise.all(
        writes.map(([size, write]) =>
          write(textOf(size)).then(
            () => (left -= size),
            (error: Error) => sleep(500, errors.push(error.message)),
          ),
        ),
      );
    return errors;
  },
  fillStore: (size: number) => untilFull((i) => store.put(`filler/${i}`, textOf(size), wait)),
  fillQueues: (size: number) => untilFull(() => tasks.add("import", textOf(size), wait)),
  /** Each job adds a further one, and must end while the store is still full. */
  async empty(): Promise<void> {
    await using _worker = await tasks.work("import", ({ input }) => tasks.add("resize", input, wait), {
      concurrency: 16,
    });
    const queue = await queues.open("import");
    while ((await queue.list({ limit: 1 })).messages.length > 0) await sleep(500);
    await store.delete({ prefix: "filler/" }, wait);
  },
};
export type Calls = typeof calls;

serveCalls(calls, () => cluster.close());
