// The program that runs on every machine. Only environment variables configure it. It serves the calls of its parent process.
import type { Cluster } from "../src/index.ts";
import { loadCalls } from "./load-calls.ts";
import { serveCalls } from "./serve-calls.ts";

/** The module of this checkout, or of an earlier one. */
const { openCluster } = (await import(process.argv[2]!)) as { openCluster(): Promise<Cluster> };

const cluster = await openCluster();
const [store, tasks, coordination] = await Promise.all([
  cluster.store(),
  cluster.tasks(),
  cluster.coordination(),
]);
await tasks.work("note", ({ input }) => store.put(`done/${input}`, "").then(() => {}), { concurrency: 4 });

const calls = {
  ...loadCalls({ store, tasks, coordination }),
  status: async () => cluster.status(),
  ready: () => cluster.ready({ timeoutMs: 120_000 }),
  leave: () => cluster.leave(),
};
export type Calls = typeof calls;

serveCalls(calls, () => cluster[Symbol.asyncDispose]());
