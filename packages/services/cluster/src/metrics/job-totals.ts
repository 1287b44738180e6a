import type { JobListener, QueueLoad } from "@coterie/queue/internal/remote";
import { isReservedQueue } from "@coterie/service-kit/internal";
import { Histogram, type HistogramData } from "@coterie/service-kit/internal/node";
import { otherName } from "../problems/labels.ts";
import { emptyJobSample, type JobSample, jobFields } from "./samples.ts";

export const queueNamesMax = 200;

const bounds: readonly number[] = [
  0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3_600, 21_600,
];

/** The jobs of one name, as plain data. */
export interface JobMeasurement extends QueueLoad {
  readonly completed: number;
  readonly failedAttempts: number;
  readonly failed: number;
  readonly expired: number;
  readonly wait: HistogramData;
  readonly run: HistogramData;
}

class Totals {
  readonly wait: Histogram = new Histogram(bounds);
  readonly run: Histogram = new Histogram(bounds);
  completed = 0;
  failedAttempts = 0;
  failed = 0;
  expired = 0;
  /** The same since the last sample. */
  recent: JobSample = emptyJobSample();
  /** Whether the queue was missing at the last sample. */
  isRemoved = false;
}

const noLoad = { ready: 0, delayed: 0, held: 0, consumers: 0, isPaused: false, oldestWaitMs: 0 };

/** Counts the attempts of each queue since the node's start. The queues that come first get a name of their own. */
export class JobTotals implements JobListener {
  readonly #totals: Map<string, Totals> = new Map();
  readonly #isInternal: (queue: string) => boolean;

  constructor(isInternal: (queue: string) => boolean = isReservedQueue) {
    this.#isInternal = isInternal;
  }

  #nameOf(queue: string): string | undefined {
    if (this.#isInternal(queue)) return undefined;
    if (this.#totals.has(queue)) return queue;
    const named = this.#totals.size - Number(this.#totals.has(otherName));
    // Two names with half a character would become the same label, and Prometheus would reject the whole scrape.
    const name = named < queueNamesMax && queue.isWellFormed() ? queue : otherName;
    if (!this.#totals.has(name)) this.#totals.set(name, new Totals());
    return name;
  }

  #of(queue: string): Totals | undefined {
    return this.#totals.get(queue) ?? this.#totals.get(this.#nameOf(queue)!);
  }

  onStarted(queue: string, waitMs: number): void {
    const totals = this.#of(queue);
    if (totals === undefined) return;
    const { recent } = totals;
    totals.wait.observe(waitMs / 1_000);
    recent.waits++;
    recent.waitSumMs += waitMs;
    recent.waitMaxMs = Math.max(recent.waitMaxMs, waitMs);
  }

  onEnded(queue: string, isCompleted: boolean, runMs: number | undefined): void {
    const totals = this.#of(queue);
    if (totals === undefined) return;
    const { recent } = totals;
    for (const counts of [totals, recent]) counts[isCompleted ? "completed" : "failedAttempts"]++;
    if (runMs === undefined) return;
    totals.run.observe(runMs / 1_000);
    recent.runs++;
    recent.runSumMs += runMs;
    recent.runMaxMs = Math.max(recent.runMaxMs, runMs);
  }

  onDied(queue: string): void {
    const totals = this.#of(queue);
    for (const counts of totals ? [totals, totals.recent] : []) counts.failed++;
  }

  onExpired(queue: string): void {
    const totals = this.#of(queue);
    if (totals !== undefined) totals.expired++;
  }

  #byName(loads: readonly QueueLoad[]): Map<string, QueueLoad> {
    const byName = new Map<string, QueueLoad>();
    for (const load of loads) {
      const name = this.#nameOf(load.name);
      if (name === undefined) continue;
      const sum = byName.get(name) ?? { ...noLoad, isPaused: true };
      byName.set(name, {
        name,
        ready: sum.ready + load.ready,
        delayed: sum.delayed + load.delayed,
        held: sum.held + load.held,
        consumers: sum.consumers + load.consumers,
        isPaused: sum.isPaused && load.isPaused,
        oldestWaitMs: Math.max(sum.oldestWaitMs, load.oldestWaitMs),
      });
    }
    return byName;
  }

  measure(loads: readonly QueueLoad[]): JobMeasurement[] {
    const byName = this.#byName(loads);
    return [...this.#totals].map(([name, { completed, failedAttempts, failed, expired, wait, run }]) => ({
      ...(byName.get(name) ?? { name, ...noLoad }),
      ...{ completed, failedAttempts, failed, expired, wait: wait.data, run: run.data },
    }));
  }

  /** Returns what has happened since the last call. Without `loads`, the backlogs are unknown. */
  takeSample(loads: readonly QueueLoad[] | undefined): Map<string, JobSample> {
    const byName = this.#byName(loads ?? []);
    const samples = new Map<string, JobSample>();
    for (const [name, totals] of this.#totals) {
      const { ready, oldestWaitMs } = byName.get(name) ?? noLoad;
      const sample = { ...totals.recent, backlog: ready, oldestWaitMs };
      if (!jobFields.some((field) => sample[field] > 0)) continue;
      samples.set(name, sample);
      totals.recent = emptyJobSample();
    }
    return samples;
  }

  /** Frees the names of the queues that were missing at the last call too. Prometheus has had time to read their last values. */
  forgetRemoved(loads: readonly QueueLoad[]): void {
    const byName = this.#byName(loads);
    for (const [name, totals] of this.#totals) {
      if (totals.isRemoved && !byName.has(name)) this.#totals.delete(name);
      totals.isRemoved = !byName.has(name);
    }
  }
}
