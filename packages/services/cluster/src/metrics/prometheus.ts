import {
  addGroupMetrics,
  addRoundTrips,
  labelsOf,
  MetricsText,
  workSubjects,
} from "@coterie/service-kit/internal/node";
import type { WorkProblem } from "../cluster.ts";
import type { JobMeasurement } from "./job-totals.ts";
import { counters, gauges } from "./metric-descriptions.ts";
import type { Measurements } from "./node-meter.ts";
import { type RunCount, runStatuses } from "./run-counts.ts";

type JobMetric = readonly [name: string, valueOf: (jobs: JobMeasurement) => number, help: string];

const jobMetrics: readonly JobMetric[] = [
  ["ready", ({ ready }) => ready, "The backlog: jobs that wait only for a worker."],
  ["delayed", ({ delayed }) => delayed, "Jobs that wait for a time, a retry, their key or their children."],
  ["running", ({ held }) => held, "Jobs that workers hold."],
  [
    "oldest_wait_seconds",
    ({ oldestWaitMs }) => Math.round(oldestWaitMs) / 1_000,
    "For how long the oldest job of the backlog has been ready. 0 without a backlog.",
  ],
  ["workers", ({ consumers }) => consumers, "Number of the queue's workers or consumers, in all processes."],
  ["paused", ({ isPaused }) => Number(isPaused), "1 if the queue is paused, otherwise 0."],
  ["completed_total", ({ completed }) => completed, "Jobs that have completed."],
  [
    "failed_attempts_total",
    ({ failedAttempts }) => failedAttempts,
    "Attempts that have failed, timed out or were lost with their process.",
  ],
  ["failed_total", ({ failed }) => failed, "Jobs that have failed permanently."],
  ["expired_total", ({ expired }) => expired, "Jobs that were deleted because their time to live ended."],
];

function addJobMetrics(text: MetricsText, { jobs, knowsLoads }: Measurements): void {
  const byQueue = <Value>(pick: (one: JobMeasurement) => Value): (readonly [string, Value])[] =>
    jobs.map((one) => [labelsOf({ queue: one.name }), pick(one)]);
  for (const [name, pick, help] of jobMetrics)
    if (knowsLoads || name.endsWith("_total")) text.add(`coterie_jobs_${name}`, byQueue(pick), help);
  const ofWait = "Time from when a job became ready until a worker got it, for each attempt.";
  const ofRun = "Time from when a worker got a job until the attempt completed or failed.";
  text.histogram(
    "coterie_jobs_wait_seconds",
    byQueue(({ wait }) => wait),
    ofWait,
  );
  text.histogram(
    "coterie_jobs_run_seconds",
    byQueue(({ run }) => run),
    ofRun,
  );
}

function addRunMetrics(text: MetricsText, runs: readonly RunCount[]): void {
  const series = runs.flatMap((run) =>
    runStatuses.map((status) => [labelsOf({ workflow: run.workflow, status }), run[status]] as const),
  );
  text.gauge("coterie_workflow_runs", series, "Runs that need attention, up to 1,000 of each status.");
}

function addProblemMetrics(text: MetricsText, problems: readonly WorkProblem[]): void {
  const series = problems.map(
    ({ kind, name }) => [labelsOf({ kind, [workSubjects[kind] ?? "name"]: name }), 1] as const,
  );
  text.gauge("coterie_work_problem", series, "1 for each problem with work, while it lasts.");
}

/** Metrics in the text format of Prometheus. The name of a replicated group becomes the label `group`. */
export function prometheusText(
  metrics: Readonly<Record<string, number>>,
  groups: readonly string[],
  measurements?: Measurements,
): string {
  const families = new Map<string, [labels: string, value: number][]>();
  for (const [metric, value] of Object.entries(metrics)) {
    const group = groups.find((one) => metric.startsWith(`raft_${one}_`));
    const name = group ? metric.replace(`_${group}_`, "_") : metric;
    families.set(name, [...(families.get(name) ?? []), [group ? labelsOf({ group }) : "", value]]);
  }
  const text = new MetricsText();
  for (const [name, series] of families) {
    // The application may run other protocols on the cluster's host, which add metrics of their own.
    const help = counters[name] ?? gauges[name] ?? `The value of ${name} in host.metrics().`;
    text.add(`coterie_${name}${name in counters && !name.endsWith("_total") ? "_total" : ""}`, series, help);
  }
  if (measurements === undefined) return text.toString();
  addGroupMetrics(text, measurements.groups);
  addRoundTrips(text, measurements.roundTrips);
  if (measurements.jobs.length > 0) addJobMetrics(text, measurements);
  if (measurements.runs.length > 0) addRunMetrics(text, measurements.runs);
  addProblemMetrics(text, measurements.problems);
  const attention = measurements.attention.map((labels) => [labelsOf(labels), 1] as const);
  text.gauge("coterie_problem", attention, "1 for each entry in the list of problems.");
  return text.toString();
}
