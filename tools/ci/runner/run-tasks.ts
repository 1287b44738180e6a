// Lets nx choose, schedule and cache the tasks of `task.ts`, and collects their reports.
import { globSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { normalize } from "node:path";
import { attempt, type Report } from "./attempt.ts";
import { mark } from "./leftovers.ts";
import { manifestOf, placeOf, scriptOf } from "./projects.ts";
import type { Results } from "./results.ts";

/** Many tests wait for real timeouts, so there are more tasks than cores. AVA runs several files of a task at once. */
const parallel = Math.ceil(availableParallelism() / 2) + 2;

export type Depth = "short" | "full";

/** Runs the tests of those projects that have any. `flags` are for nx. */
export async function runTests(
  results: Results,
  depth: Depth,
  projects: readonly string[],
  flags: readonly string[] = [],
): Promise<void> {
  const names = projects
    .filter((folder) => scriptOf(folder, "test"))
    .map((folder) => manifestOf(folder).name);
  if (names.length > 0)
    await runTasks(results, ["run-many", "--targets=check", `--projects=${names}`, ...flags], depth);
}

export async function runTasks(
  results: Results,
  args: readonly string[],
  depth: Depth = "full",
): Promise<void> {
  const collected = new Set<string>();
  let hasFailedTask = false;
  let hasCrashedTask = false;
  const collect = (file: string): void => {
    if (collected.has(file)) return;
    collected.add(file);
    const { run, reports }: { run?: string; reports?: Report[] } = JSON.parse(readFileSync(file, "utf8"));
    hasCrashedTask ||= reports === undefined;
    for (const report of reports ?? []) {
      hasFailedTask ||= report.failed > 0;
      results.add(report, run !== mark.COTERIE_TEST_RUN);
      results.planRepeats(report, [], placeOf(report.name, { TEST_DEPTH: depth }));
    }
  };
  const onLine = (line: string): void => {
    const file = /The report is in (\S+\.json)/.exec(line)?.[1];
    if (file !== undefined) collect(normalize(file));
  };

  rmSync("out/reports", { recursive: true, force: true });
  const env = { NX_PARALLEL: process.env.NX_PARALLEL ?? `${parallel}`, TEST_DEPTH: depth };
  // A task is silent until it ends, and notices by itself that its command is stuck.
  const place = { onLine, env, silenceMs: 60 * 60_000 };
  const nx = await attempt("nx", ["nx", ...args, "--outputStyle=stream", "--nxBail=false"], place);
  // nx may exit before it has written its last lines to a pipe.
  for (const file of globSync("out/reports/**/*.json")) collect(file);
  // A repeat may make up for a failed report. Nothing makes up for a task that has failed without a report.
  if (hasCrashedTask || (nx.failed > 0 && !hasFailedTask) || collected.size === 0)
    results.add({ ...nx, passed: 0, failed: 1 });
}
