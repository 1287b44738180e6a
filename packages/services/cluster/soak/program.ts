// The program that runs on every machine. Only environment variables configure it. It serves the calls of its parent process.
import type * as Library from "../src/index.ts";
import { loadCalls } from "./load-calls.ts";
import { serveCalls } from "./serve-calls.ts";

/** The module of this checkout, or of an earlier one. */
const library = (await import(process.argv[2]!)) as typeof Library;
const cluster = await library.openCluster();
const store = await cluster.store();

const calls = {
  ...(await loadCalls(cluster, { library, isWorker: true })),
  get: async (key: string) => (await store.get(key))?.value ?? null,
  put: (key: string, value: string) => store.put(key, value),
  status: async () => cluster.status(),
  ready: () => cluster.ready({ timeoutMs: 120_000 }),
  leave: () => cluster.leave(),
};
export type Calls = typeof calls;

serveCalls(calls, () => cluster[Symbol.asyncDispose]());
