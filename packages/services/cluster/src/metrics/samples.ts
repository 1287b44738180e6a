// What the history stores for one step. Files contain the fields in this order.

export const jobFields = [
  "completed",
  "failedAttempts",
  "failed",
  "backlog",
  "oldestWaitMs",
  "waits",
  "waitSumMs",
  "waitMaxMs",
  "runs",
  "runSumMs",
  "runMaxMs",
] as const;

export const nodeFields = ["seenMs", "writes", "writeSumMs", "writeMaxMs"] as const;

export type JobSample = Record<(typeof jobFields)[number], number>;
export type NodeSample = Record<(typeof nodeFields)[number], number>;

/** What has happened since the last sample. */
export interface Sample {
  readonly node: NodeSample;
  /** Only the queues that were active. */
  readonly jobs: ReadonlyMap<string, JobSample>;
}

export const emptyJobSample = (): JobSample =>
  Object.fromEntries(jobFields.map((field) => [field, 0])) as JobSample;

const maxima: ReadonlySet<string> = new Set(["oldestWaitMs", "waitMaxMs", "runMaxMs", "writeMaxMs"]);

/** Combines two values of a field from different times. */
export const overTime = (field: string, a: number, b: number): number =>
  field === "backlog" || maxima.has(field) ? Math.max(a, b) : a + b;

/** Adds the sample of another queue, from the same time. */
export function addQueue(sum: JobSample, other: JobSample): void {
  for (const field of jobFields)
    sum[field] = maxima.has(field) ? Math.max(sum[field], other[field]) : sum[field] + other[field];
}

/** The same for arrays with the fields of one step after another. */
export function addQueueSteps(sums: Float64Array, other: Float32Array): void {
  for (const [offset, field] of jobFields.entries()) {
    const isMaximum = maxima.has(field);
    for (let at = offset; at < sums.length; at += jobFields.length)
      sums[at] = isMaximum ? Math.max(sums[at]!, other[at]!) : sums[at]! + other[at]!;
  }
}
