// How long tasks take by each way of assigning them, waiting included: sixteen workers in virtual time, all policies on the same tasks.
import type { Bench } from "@coterie/bench";
import { contenders, simulate, workloads } from "./model.ts";

export const peers: Readonly<Record<string, string>> = {};

export async function run(bench: Bench): Promise<void> {
  const tasks = bench.args.includes("--quick") ? 40_000 : 400_000;
  const load = numberOf(bench, "load") ?? 0.9;
  const seed = numberOf(bench, "seed") ?? 1;
  bench.note(
    `16 workers, ${tasks.toLocaleString("en-US")} tasks at random times, ${load} of what they can do.`,
  );
  bench.note(
    "long tasks: 1 in 100 takes 100 times longer. fast and slow: half the workers are twice as fast.",
  );
  bench.note("Times from arrival to end, in mean task times. ∞: what waits grows to the end.");
  bench.note(
    "ours: one queue, from which each worker takes one task at a time. late: loads as they were up to 2 task times ago.",
  );
  for (const workload of workloads) {
    const [[, ours], ...others] = Object.entries(contenders).map(
      ([name, [policy, reportEvery, balancers]]) =>
        [name, simulate(policy(), workload, { tasks, load, reportEvery, balancers, seed })] as const,
    ) as [[string, ReturnType<typeof simulate>], ...[string, ReturnType<typeof simulate>][]];
    for (const quantile of ["p50", "p99", "p999"] as const)
      bench.report({
        case: `${workload.name}, ${quantile.replace("999", "99.9")}`,
        unit: "task times",
        better: "lower",
        ours: ours[quantile],
        peers: Object.fromEntries(others.map(([name, times]) => [name, times[quantile]])),
      });
  }
}

/** What stands behind `--name=` on the command line. */
function numberOf({ args }: Bench, name: string): number | undefined {
  const given = args.find((arg) => arg.startsWith(`--${name}=`));
  return given === undefined ? undefined : Number(given.slice(name.length + 3));
}
