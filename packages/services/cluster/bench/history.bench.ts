// What it costs to keep finished tasks, and how long it takes to find one among many. One node of `openCluster`, on disk.
// npm run bench -- history [--only cost|find] [--tasks N] [--rounds N] [--round-tasks N]
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Bench } from "@coterie/bench";
import type { PutOptions, SearchOptions } from "@coterie/queue";
import { type ClusterHandle, openCluster } from "../src/index.ts";

export const peers = {};

const inFlight = 64;
const input = { text: "x".repeat(100) };
const weekMs = 604_800_000;

const cpuMs = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1_000;
const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1]!;

export async function run(bench: Bench): Promise<void> {
  const text = (value: string) => ({ type: "string", default: value }) as const;
  const { values } = parseArgs({
    args: [...bench.args],
    options: { only: text(""), tasks: text("1000000"), rounds: text("9"), "round-tasks": text("20000") },
  });
  const directory = await mkdtemp(join(tmpdir(), "coterie-history-"));
  const open = (name: string): Promise<ClusterHandle> =>
    openCluster({ directory: join(directory, name), log() {} });
  try {
    if (values.only !== "find") {
      await using cluster = await open("cost");
      await measureCost(bench, cluster, Number(values.rounds), Number(values["round-tasks"]));
    }
    if (values.only !== "cost") await measureFinding(bench, () => open("find"), Number(values.tasks));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Adds tasks, and resolves once they are done. */
type Runner = (count: number, callers?: number) => Promise<void>;

async function runner(
  cluster: ClusterHandle,
  name: string,
  optionsOf: (i: number) => PutOptions,
): Promise<Runner> {
  const tasks = await cluster.tasks();
  let [added, done] = [0, 0];
  let onDone = (): void => {};
  const handler = (): string => {
    if (++done === added) onDone();
    return "sent";
  };
  await tasks.work(name, handler, {
    concurrency: inFlight,
    prefetch: 1_000,
  });
  return async (count, callers = inFlight) => {
    let next = added;
    added += count;
    const finished = new Promise<void>((resolve) => {
      onDone = resolve;
    });
    const add = async (): Promise<void> => {
      while (next < added) await tasks.add(name, input, { ...optionsOf(next++), timeoutMs: 60_000 });
    };
    await Promise.all([finished, ...Array.from({ length: callers }, add)]);
  };
}

/** The queues are full after the first round, so each round also drops as many tasks as it keeps. */
async function measureCost(
  bench: Bench,
  cluster: ClusterHandle,
  rounds: number,
  count: number,
): Promise<void> {
  const queues = await cluster.queues();
  const kinds = { "not kept": 0, kept: weekMs, "kept, each with a tag of its own": weekMs };
  const all: { kind: string; runTasks: Runner; cpu: number[]; wall: number[] }[] = [];
  for (const [i, [kind, keepMs]] of Object.entries(kinds).entries()) {
    await queues.open(`name${i}`, { keepMs, keepMax: count });
    const runTasks = await runner(cluster, `name${i}`, (n) => (i === 2 ? { tags: [tagOf(n)] } : {}));
    await runTasks(count);
    all.push({ kind, runTasks, cpu: [], wall: [] });
  }
  for (let round = 0; round < rounds; round++)
    for (const { runTasks, cpu, wall } of round % 2 === 0 ? all : all.toReversed()) {
      const [cpuBefore, before] = [cpuMs(), performance.now()];
      await runTasks(count);
      cpu.push(cpuMs() - cpuBefore);
      wall.push(performance.now() - before);
    }
  for (const { kind, cpu, wall } of all) {
    const row = (what: string, unit: string, better: "lower" | "higher", ours: number): void =>
      bench.report({ case: `${kind}: ${what}`, unit, better, ours });
    row("throughput", "tasks/s", "higher", (1_000 * count) / median(wall));
    row("processor time", "µs/task", "lower", (1_000 * median(cpu)) / count);
    if (cpu !== all[0]!.cpu)
      row(
        "throughput lost, by processor time",
        "%",
        "lower",
        median(cpu.map((ms, i) => 100 * (1 - all[0]!.cpu[i]! / ms))),
      );
  }
}

/** Such tags are spread over the whole index, like the ids of customers. */
const tagOf = (i: number): string => `order:${(Math.imul(i, 0x9e3779b1) >>> 0).toString(36)}`;

async function measureFinding(
  bench: Bench,
  open: () => Promise<ClusterHandle>,
  count: number,
): Promise<void> {
  {
    await using filling = await open();
    const queues = await filling.queues();
    await queues.setLimit?.(8 * 2 ** 30);
    await queues.open("mail", { keepMs: weekMs, keepMax: count });
    await (await runner(filling, "mail", (i) => ({ tags: [tagOf(i), "all"] })))(count, 1_000);
  }
  // After a restart, the node has nothing in its caches.
  await using cluster = await open();
  const history = (await cluster.queues()).history!;
  const samples = Array.from({ length: 100 }, (_, i) => Math.floor(((i * 0.618_033_988_75) % 1) * count));
  const time = async <Found>(
    name: string,
    find: (i: number) => Promise<Found | null | undefined>,
  ): Promise<Found[]> => {
    const [found, cpu, wall] = [[] as Found[], [] as number[], [] as number[]];
    for (const i of samples.keys()) {
      const [cpuBefore, before] = [cpuMs(), performance.now()];
      const one = await find(i);
      wall.push(performance.now() - before);
      cpu.push(cpuMs() - cpuBefore);
      if (!one) throw new Error(`The search ${name} has found nothing.`);
      found.push(one);
    }
    const figures = {
      median: median(wall),
      slowest: Math.max(...wall),
      "slowest by processor time": Math.max(...cpu),
    };
    for (const [what, ours] of Object.entries(figures))
      bench.report({ case: `one of ${count} ${name}, ${what}`, unit: "ms", better: "lower", ours });
    return found;
  };
  const first = async (filter: SearchOptions) => (await history.search({ ...filter, limit: 1 })).messages[0];
  const lives = await time("by tag", (i) => first({ tags: [tagOf(samples[i]!)] }));
  await time("by id", (i) => history.get(lives[i]!.id));
  await time("by name and time", (i) => {
    const since = lives[i]!.putAt!;
    return first({ queue: "mail", since, until: new Date(since.getTime() + 1) });
  });
  await time("by name, state and two tags", (i) =>
    first({ queue: "mail", state: "done", tags: ["all", tagOf(samples[i]!)] }),
  );
}
