import { setTimeout as sleep } from "node:timers/promises";
import { StoreClient, say, table } from "@coterie/server/internal";
import { progress } from "./output.ts";

export interface BenchOptions {
  readonly nodes: readonly string[];
  readonly token?: string | undefined;
  /** The number of clients. Each client sends one request at a time. */
  readonly clients: number;
  /** How long to measure each kind of request. */
  readonly seconds: number;
  readonly json?: boolean;
  readonly signal: AbortSignal;
}

interface Measured {
  readonly what: string;
  readonly perSecond: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly failed: number;
}

const keysOfAClient = 16;
const valueBytes = 100;

type Request = (client: StoreClient, key: string) => Promise<unknown>;

/** Runs all clients concurrently for the given time. */
async function measure(what: string, request: Request, options: BenchOptions): Promise<Measured> {
  const { nodes, token, clients, seconds, signal } = options;
  const took: number[] = [];
  let failed = 0;
  const began = performance.now();
  const over = AbortSignal.timeout(seconds * 1_000);
  const run = async (number: number): Promise<void> => {
    const client = new StoreClient(nodes, { token, first: number, repeatWrites: true });
    for (let i = 0; !over.aborted && !signal.aborted; i++) {
      const asked = performance.now();
      const isDone = await request(client, `bench/${number}/${i % keysOfAClient}`).then(
        () => true,
        () => false,
      );
      if (isDone) took.push(performance.now() - asked);
      else failed++;
    }
  };
  const running = Promise.all(Array.from({ length: clients }, (_, i) => run(i)));
  {
    using bar = progress(what, seconds);
    for (let second = 1; second <= seconds && !signal.aborted; second++) {
      await sleep(1_000, undefined, { signal }).catch(() => {});
      bar.set(second);
    }
    await running;
  }
  const elapsed = (performance.now() - began) / 1_000;
  took.sort((a, b) => a - b);
  const at = (share: number): number => Number((took[Math.floor(took.length * share)] ?? 0).toFixed(2));
  return { what, perSecond: Math.round(took.length / elapsed), medianMs: at(0.5), p99Ms: at(0.99), failed };
}

/** Measures writes and linearizable reads through all nodes concurrently, and deletes its keys at the end. */
export async function bench(options: BenchOptions): Promise<void> {
  const { nodes, token, clients, json, signal } = options;
  // Fails early when the cluster is unreachable.
  await new StoreClient(nodes, { token }).get("bench");
  const value = "x".repeat(valueBytes);
  const measured = [await measure("writes", (client, key) => client.put(key, value), options)];
  if (!signal.aborted) measured.push(await measure("reads", (client, key) => client.get(key), options));
  const client = new StoreClient(nodes, { token, repeatWrites: true });
  for (let number = 0; number < clients; number++)
    await Promise.all(
      Array.from({ length: keysOfAClient }, (_, i) => client.remove(`bench/${number}/${i}`).catch(() => {})),
    );
  const rows = measured.map((one) => [one.what, one.perSecond, one.medianMs, one.p99Ms, one.failed]);
  say(json ? JSON.stringify(measured) : table(["", "a second", "median ms", "p99 ms", "failed"], rows));
}
