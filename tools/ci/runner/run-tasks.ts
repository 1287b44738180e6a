// Lets nx choose, schedule and cache the tasks of `task.ts`, and collects their reports.
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { attempt, type Report } from "./attempt.ts";
import { mark } from "./leftovers.ts";
import { placeOf } from "./projects.ts";
import type { Results } from "./results.ts";

/** Many tests wait for real timeouts, so there are more tasks than cores. AVA runs several files of a task at once. */
const parallel = Math.ceil(availableParallelism() / 2) + 3;

export async function runTasks(results: Results, args: readonly string[]): Promise<void> {
  let hasFailedTask = false;
  let unreported = 0;
  const onLine = (line: string): void => {
    if (/The task \S+ has begun/.test(line)) unreported++;
    const file = /The report is in (\S+\.json)/.exec(line)?.[1];
    if (file === undefined) return;
    unreported--;
    const { run, reports }: { run?: string; reports: Report[] } = JSON.parse(readFileSync(file, "utf8"));
    for (const report of reports) {
      hasFailedTask ||= report.failed > 0;
      results.add(report, run !== mark.COTERIE_TEST_RUN);
      results.planRepeats(report, [], placeOf(report.name));
    }
  };
  const env = { NX_PARALLEL: process.env.NX_PARALLEL ?? `${parallel}` };
  // A task is silent until it ends, and notices by itself that its command is stuck.
  const place = { onLine, env, silenceMs: 60 * 60_000 };
  const nx = await attempt("nx", ["nx", ...args, "--outputStyle=stream", "--nxBail=false"], place);
  // A repeat may make up for a failed report. Nothing makes up for a task that has failed without a report.
  if (unreported > 0 || (nx.failed > 0 && !hasFailedTask)) results.add({ ...nx, passed: 0, failed: 1 });
}
