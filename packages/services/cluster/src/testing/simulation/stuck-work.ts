import type { ClusterHandle, WorkProblem } from "../../cluster.ts";
import type { Visit } from "./fault-plan.ts";

/** The cluster lists a queue as stuck after five minutes. */
export const stuckWithinMs = 360_000;

const kinds: readonly WorkProblem["kind"][] = ["stuck", "no-worker", "stranded", "blocked"];

/** Whether a job or a message is due, and has not ended. */
export function hasWork(cluster: ClusterHandle): boolean {
  return (
    /^coterie_jobs_(ready|running)\{.*\} [1-9]/m.test(cluster.prometheus()) ||
    stuckWorkOf([cluster]).length > 0
  );
}

/** The work that these nodes list as standing still. */
export function stuckWorkOf(clusters: readonly ClusterHandle[]): WorkProblem[] {
  const all = clusters.flatMap((cluster) => cluster.status().problems ?? []);
  const stuck = all.filter(({ kind }) => kinds.includes(kind));
  return [...new Map(stuck.map((problem) => [problem.name, problem])).values()];
}

/** A test may leave work undone on purpose. So this omits what also stands still without faults, and what never had a worker. */
export function causedByFaults(
  stuck: readonly WorkProblem[],
  withoutFaults: readonly WorkProblem[],
  visits: readonly Visit[],
): WorkProblem[] {
  const hadWorker = (queue: string): boolean =>
    visits.some(({ name }) => name === `job ${queue}` || name === `message ${queue}`);
  return stuck.filter(
    ({ kind, name }) =>
      !withoutFaults.some((other) => other.name === name) && (kind !== "no-worker" || hadWorker(name)),
  );
}
