// Durable objects and workflows on three processes: many callers, workflows next to Temporal, and sleeping objects.
// The links are not encrypted. The suite `deployed` has a lone call, workflows next to BullMQ, and the pause after a crash.
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, load, startBullMq } from "@coterie/bench";
import type { Status, Work } from "./member.ts";
import { Members } from "./members.ts";
import { startTemporal } from "./temporal.ts";

export const peers: Readonly<Record<string, string>> = {
  "@temporalio/client": "1.28.0",
  "@temporalio/worker": "1.28.0",
  "@temporalio/workflow": "1.28.0",
  bullmq: "6.7.12",
  ioredis: "6.2.0",
};

const parts = {
  calls: compareCalls,
  workflows: compareWorkflows,
  sleeping: measureSleeping,
};

/**
 * `--quick`: one short round, and few objects. `--calls`, `--workflows`, `--sleeping`: only these parts,
 * with more rounds or more time.
 */
export async function run(bench: Bench): Promise<void> {
  const all = Object.entries(parts);
  const chosen = all.filter(([name]) => bench.args.includes(`--${name}`));
  bench.note(
    "ours: three processes with the callers in them; a change is synced on a majority before its call returns",
  );
  bench.note(
    "Published, NOT measured here. Orleans: 1,000 requests/s for a grain, 10,000/s and 100,000 grains for a node",
  );
  bench.note(
    "  (github.com/OrleansContrib/DesignPatterns). Dapr: 500 calls/s at a p90 of 3 ms, with one replica",
  );
  bench.note("  (docs.dapr.io/operations/performance-and-scalability/perf-actors-activation)");
  for (const [, part] of chosen.length > 0 ? chosen : all) await part(bench, bench.args.includes("--quick"));
}

/** One piece of work of each peer. A peer that is not installed is undefined. */
type Others = Readonly<Record<string, (() => Promise<unknown>) | undefined>>;

function mapPeers<To>(
  others: Others,
  to: (work: () => Promise<unknown>) => To,
): Record<string, To | undefined> {
  return Object.fromEntries(Object.entries(others).map(([name, work]) => [name, work && to(work)]));
}

interface Case {
  readonly members: Members;
  readonly work: Work;
  readonly others: Others;
  readonly rounds: number;
  readonly durationMs: number;
}

async function warmUp({ members, work, others, durationMs }: Case): Promise<void> {
  await members.rate(work, 64, 2 * durationMs);
  for (const other of Object.values(others))
    if (other) await load(work === "workflow" ? 4 : 64, durationMs, other);
}

async function compareRate(bench: Bench, title: string, unit: string, of: Case): Promise<void> {
  const { members, work, others, rounds, durationMs } = of;
  await bench.compare({
    case: title,
    unit,
    better: "higher",
    rounds,
    ours: () => members.rate(work, 64, durationMs),
    peers: mapPeers(others, (other) => async () => {
      // Counts to the end of the last call. A peer that needs longer than a round for a call would otherwise get 0.
      const began = performance.now();
      let done = 0;
      const { perSecond } = await load(64, durationMs, () => other().then(() => done++));
      return Math.max(perSecond, (done * 1_000) / (performance.now() - began));
    }),
  });
}

async function compareLatency(bench: Bench, title: string, of: Case): Promise<void> {
  const { members, work, others, rounds, durationMs } = of;
  await bench.compare({
    case: `${title}, median`,
    unit: "ms",
    better: "lower",
    rounds,
    ours: async () => (await members.alone(work, durationMs)).p50Ms,
    peers: mapPeers(others, (other) => async () => (await load(1, durationMs, other)).p50Ms),
  });
}

async function compareCalls(bench: Bench, isQuick: boolean): Promise<void> {
  await using members = await Members.start();
  await using bullmq = await startBullMq(bench, "always");
  const caseOf = (work: Exclude<Work, "workflow">): Case => {
    return {
      members,
      work,
      others: { BullMQ: bullmq && (() => bullmq.increment(work === "one object" ? 1 : 999)) },
      rounds: isQuick ? 1 : 3,
      durationMs: 1_000,
    };
  };
  await warmUp(caseOf("many objects"));
  await compareRate(bench, "64 callers change 999 objects", "calls/s", caseOf("many objects"));
  await compareRate(bench, "64 callers change one object", "calls/s", caseOf("one object"));
}

async function compareWorkflows(bench: Bench, isQuick: boolean): Promise<void> {
  await using members = await Members.start();
  await using temporal = await startTemporal(bench);
  const others = {
    Temporal: temporal?.works.activities,
    "Temporal, local activities": temporal?.works.localActivities,
  };
  const workflows: Case = { members, work: "workflow", others, rounds: isQuick ? 1 : 3, durationMs: 1_000 };
  await warmUp(workflows);
  await compareLatency(bench, "workflow of three steps, one at a time", workflows);
  // Temporal needs many seconds for 64 runs, so the whole bench has time for only one round.
  const rounds = bench.args.includes("--workflows") ? workflows.rounds : 1;
  await compareRate(bench, "workflows of three steps, 64 at a time", "runs/s", {
    ...workflows,
    rounds,
    durationMs: 2_000,
  });
}

async function measureSleeping(bench: Bench, isQuick: boolean): Promise<void> {
  await using members = await Members.start();
  const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
  const statuses = () => members.askAll<Status>({ do: "status" });
  const report = (title: string, unit: string, ours: number) =>
    bench.report({ case: title, unit, better: "lower", ours });
  const measure = async (count: number): Promise<void> => {
    while ((await statuses()).some(({ awake }) => awake > 0)) await sleep(250);
    const title = `${count.toLocaleString("en-US")} sleeping objects`;
    const [before, began] = [await statuses(), performance.now()];
    await sleep(isQuick ? 1_000 : 3_000);
    const usedMs = sum((await statuses()).map(({ processorMs }, i) => processorMs - before[i]!.processorMs));
    report(
      `${title}, idle process`,
      "% of a core",
      (100 * usedMs) / before.length / (performance.now() - began),
    );
    const memory = await members.askAll<NodeJS.MemoryUsage>({ do: "memory" });
    const largest = (of: (usage: NodeJS.MemoryUsage) => number) => Math.max(...memory.map(of)) / 2 ** 20;
    report(
      `${title}, heap and buffers of a process`,
      "MiB",
      largest((used) => used.heapUsed + used.external),
    );
    report(
      `${title}, resident memory of a process`,
      "MiB",
      largest(({ rss }) => rss),
    );
  };
  bench.note(
    "Sleeping objects are counted in the whole cluster. Each process has a replica of all of them in memory",
  );
  await measure(0);
  const durationMs = bench.args.includes("--sleeping") ? 170_000 : 60_000;
  await measure(
    sum(await members.askAll<number>({ do: "fill", count: isQuick ? 1_000 : 100_000, durationMs })),
  );
}
