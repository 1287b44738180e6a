import type { TableUnderTest } from "./table.ts";

const stored = 100;

export interface Round {
  readonly perSecond: number;
  readonly medianMs: number;
  /** CPU time of the cluster's process per call. */
  readonly cpuMs: number;
  readonly requests: number;
}

/** All values that are read later. */
export async function fill(table: TableUnderTest): Promise<void> {
  for (let from = 0; from < stored; from += 10)
    await Promise.all(Array.from({ length: 10 }, (_, i) => table.put(from + i)));
}

/** Runs calls with a given concurrency and duration. */
export async function measure(
  table: TableUnderTest,
  op: "put" | "get",
  width: number,
  roundMs: number,
): Promise<Round> {
  let next = 0;
  const took: number[] = [];
  const requests = table.requests();
  const cpu = process.cpuUsage();
  const began = performance.now();
  const client = async (): Promise<void> => {
    while (performance.now() - began < roundMs) {
      const from = performance.now();
      await table[op](next++ % stored);
      took.push(performance.now() - from);
    }
  };
  await Promise.all(Array.from({ length: width }, client));
  const seconds = (performance.now() - began) / 1_000;
  const { user, system } = process.cpuUsage(cpu);
  return {
    perSecond: took.length / seconds,
    medianMs: median(took),
    cpuMs: (user + system) / 1_000 / took.length,
    requests: (table.requests() - requests) / took.length,
  };
}

export function median(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor(values.length / 2)]!;
}

/**
 * Replaces every node, one by one, and returns how many of a hundred values are left. All are read at once, because some tables
 * search for lost values for seconds.
 */
export async function left(table: TableUnderTest, nodes: number): Promise<number> {
  for (let i = 0; i < nodes; i++) await table.replace();
  const answers = await Promise.allSettled(Array.from({ length: stored }, (_, number) => table.get(number)));
  return (100 * answers.filter(({ status }) => status === "fulfilled").length) / stored;
}
