import { values } from "@coterie/state-machine";
import type { Durations, MetricsPeriod, MetricsStep, QueueActivity } from "../metrics-history.ts";
import { otherName } from "../problems/labels.ts";
import {
  addQueue,
  addQueueSteps,
  emptyJobSample,
  type JobSample,
  jobFields,
  type NodeSample,
  nodeFields,
  overTime,
  type Sample,
} from "./samples.ts";

/** With this many names, a week's table stays below the 1 MiB of an atomic file. */
export const historyNamesMax = 50;

export const periods: Readonly<Record<MetricsPeriod, { readonly stepMs: number; readonly steps: number }>> = {
  hour: { stepMs: 60_000, steps: 60 },
  day: { stepMs: 300_000, steps: 288 },
  week: { stepMs: 1_800_000, steps: 336 },
};

/** A table in its file. Each array has the fields of one step after another, as floats of 32 bits, little-endian. */
interface StoredTable {
  readonly format: 1;
  readonly last: number;
  readonly node: Uint8Array;
  readonly jobs: readonly (readonly [name: string, steps: Uint8Array])[];
}

const storedTables = values<StoredTable>();
const bytesOf = (numbers: Float32Array): Uint8Array => new Uint8Array(numbers.buffer);

const durations = (count: number, sumMs: number, maxMs: number): Durations => ({
  count,
  meanMs: count === 0 ? 0 : sumMs / count,
  maxMs,
});

function add<Field extends string>(
  numbers: Float32Array,
  fields: readonly Field[],
  step: number,
  sample: Record<Field, number>,
): void {
  for (const [i, field] of fields.entries()) {
    const at = step * fields.length + i;
    numbers[at] = overTime(field, numbers[at]!, sample[field]);
  }
}

function read<Field extends string>(
  numbers: ArrayLike<number>,
  fields: readonly Field[],
  step: number,
): Record<Field, number> {
  const sample = {} as Record<Field, number>;
  for (const [i, field] of fields.entries()) sample[field] = numbers[step * fields.length + i]!;
  return sample;
}

/** The steps of one period. A queue keeps its name in the table until it has been idle for the whole period. */
export class HistoryTable {
  readonly stepMs: number;
  readonly #steps: number;
  /** The number of the latest step, counted from 1970. */
  #last = 0;
  #node: Float32Array;
  #jobs: Map<string, Float32Array> = new Map();

  constructor(period: MetricsPeriod) {
    this.stepMs = periods[period].stepMs;
    this.#steps = periods[period].steps;
    this.#node = new Float32Array(this.#steps * nodeFields.length);
  }

  /** Makes room for this wall-clock time, and returns its step. A clock that was set back by more than the period empties the table. */
  moveTo(time: number): number {
    const number = Math.floor(time / this.stepMs);
    const ahead = number - this.#last;
    if (ahead <= 0 && -ahead < this.#steps) return this.#steps - 1 + ahead;
    this.#last = number;
    for (const numbers of [this.#node, ...this.#jobs.values()]) {
      const dropped = Math.min(Math.abs(ahead), this.#steps) * (numbers.length / this.#steps);
      numbers.copyWithin(0, dropped).fill(0, numbers.length - dropped);
    }
    for (const [name, numbers] of this.#jobs) if (!numbers.some(Boolean)) this.#jobs.delete(name);
    return this.#steps - 1;
  }

  add(time: number, { node, jobs }: Sample): void {
    const step = this.moveTo(time);
    add(this.#node, nodeFields, step, node);
    let others: JobSample | undefined;
    for (const [name, sample] of jobs) {
      const hasRoom = this.#jobs.size - Number(this.#jobs.has(otherName)) < historyNamesMax;
      if (name !== otherName && (hasRoom || this.#jobs.has(name))) this.#addJobs(name, step, sample);
      else {
        others ??= emptyJobSample();
        addQueue(others, sample);
      }
    }
    if (others) this.#addJobs(otherName, step, others);
  }

  #addJobs(name: string, step: number, sample: JobSample): void {
    if (!this.#jobs.has(name)) this.#jobs.set(name, new Float32Array(this.#steps * jobFields.length));
    add(this.#jobs.get(name)!, jobFields, step, sample);
  }

  #timeOf(step: number): number {
    return (this.#last - this.#steps + 1 + step) * this.stepMs;
  }

  steps(queue: string | undefined): MetricsStep[] {
    const sums = new Float64Array(this.#steps * jobFields.length);
    for (const [name, numbers] of this.#jobs) if (name === (queue ?? name)) addQueueSteps(sums, numbers);
    return Array.from({ length: this.#steps }, (_, step) => {
      const sum = read(sums, jobFields, step);
      const { completed, failedAttempts, failed, backlog, oldestWaitMs } = sum;
      const node: NodeSample = read(this.#node, nodeFields, step);
      return {
        at: this.#timeOf(step),
        seenMs: Math.min(node.seenMs, this.stepMs),
        ...{ completed, failedAttempts, failed, backlog, oldestWaitMs },
        wait: durations(sum.waits, sum.waitSumMs, sum.waitMaxMs),
        run: durations(sum.runs, sum.runSumMs, sum.runMaxMs),
        write: durations(node.writes, node.writeSumMs, node.writeMaxMs),
      };
    });
  }

  queues(): QueueActivity[] {
    const activities = [...this.#jobs].map(([name, numbers]) => {
      const column = (field: keyof JobSample): number[] => {
        const offset = jobFields.indexOf(field);
        const found: number[] = [];
        for (let at = offset; at < numbers.length; at += jobFields.length) found.push(numbers[at]!);
        return found;
      };
      const total = (field: keyof JobSample): number => column(field).reduce((sum, value) => sum + value);
      const oldest = column("oldestWaitMs");
      const waits = column("waitMaxMs").map((ms, step) => Math.max(ms, oldest[step]!));
      const ms = Math.max(...waits);
      return {
        name,
        completed: total("completed"),
        failedAttempts: total("failedAttempts"),
        backlog: column("backlog"),
        longestWait: { ms, at: this.#timeOf(waits.indexOf(ms)) },
      };
    });
    return activities.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  encode(): Uint8Array {
    const jobs = [...this.#jobs].map(([name, numbers]) => [name, bytesOf(numbers)] as const);
    return storedTables.encode({ format: 1, last: this.#last, node: bytesOf(this.#node), jobs });
  }

  /** Replaces the content. Throws, and changes nothing, if the bytes are not a table of this period and format. */
  decode(bytes: Uint8Array): void {
    const { format, last, node, jobs } = storedTables.decode(bytes);
    if (format !== 1) throw new Error(`It has format ${format}, and this release reads format 1.`);
    const numbersOf = (stored: Uint8Array, fields: readonly string[]): Float32Array => {
      if (stored.length !== 4 * this.#steps * fields.length) throw new Error("It has the wrong size.");
      return new Float32Array(new Uint8Array(stored).buffer);
    };
    [this.#last, this.#node, this.#jobs] = [
      last,
      numbersOf(node, nodeFields),
      new Map(jobs.map(([name, steps]) => [name, numbersOf(steps, jobFields)])),
    ];
  }
}
