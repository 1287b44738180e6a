// A worker process of the pool, which runs worlds and returns their results.
import type { Plan } from "@coterie/simulation";
import type { Answer, Task } from "./pool.ts";
import { loadSuite } from "./suites.ts";

const [file, bug] = process.argv.slice(2);
const loading = loadSuite(file!, bug || undefined);
// The first task reports the error.
loading.catch(() => {});

async function run(task: Task): Promise<Answer> {
  // Loads the suite first, because the bug must be planted before the changed file is loaded.
  const suite = await loading;
  const { simulate } = await import("@coterie/simulation");
  const plan = task.plan as Plan | undefined;
  const report = await simulate({ ...suite, seed: task.seed, plan, twice: task.twice });
  const { events, virtualMs, digest, answers, faults, overlap, exceptions, skippedProgress } = report;
  const counts = { events, virtualMs, digest, answers, faults, overlap, exceptions, skippedProgress };
  if (report.violation === undefined && !task.draw) return { ...counts, seed: report.seed };
  const smaller = task.shrink
    ? await report.shrink({ onProgress: (runs, steps) => process.send!({ runs, steps }) })
    : report;
  return {
    ...counts,
    seed: report.seed,
    kind: report.violation?.kind,
    message: report.violation?.message,
    story: smaller.story,
    plan: smaller.plan,
    diagram: task.draw ? await smaller.diagram() : undefined,
    shiviz: task.draw ? await smaller.shiviz() : undefined,
  };
}

process.on("message", (task: Task) => {
  run(task).then(
    (answer) => process.send!(answer),
    (error: Error) => process.send!({ broken: error.stack ?? String(error) }),
  );
});
// The parent process has ended.
process.on("disconnect", () => process.exit());
