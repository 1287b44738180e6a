import type { Clock } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { values } from "@coterie/state-machine";
import { chooseScheduleOptions, looksLikeScheduleOptions, type ScheduleOptions } from "../options.ts";
import { ScheduleRecords } from "./records.ts";
import { type Declaration, ScheduledRuns, type ScheduleParts } from "./scheduled-runs.ts";

/** A schedule that this process has declared with `every`. */
export interface ScheduleInfo {
  readonly name: string;
  readonly pattern: string;
  readonly timeZone: string;
  readonly input: unknown;
  /** Undefined if the pattern has no further time. */
  readonly nextRun: Date | undefined;
}

const inputs = values<unknown>();

/** The schedules of this process. */
export class Schedules {
  readonly #parts: ScheduleParts;
  readonly #all: Set<ScheduledRuns> = new Set();
  readonly #warnedNames: Set<string> = new Set();

  constructor(clock: Clock, queues: Queues, warn: (text: string) => void) {
    const records = new ScheduleRecords(clock, queues);
    this.#parts = { clock, queues, warn, records, firstLike: (declaration) => this.#firstLike(declaration) };
  }

  #firstLike({ name, pattern }: Declaration): ScheduledRuns | undefined {
    for (const runs of this.#all) {
      const other = runs.declaration;
      if (other.name === name && other.pattern === pattern && other.id === undefined) return runs;
    }
    return undefined;
  }

  /** Throws `OptionError` and `NotKeptError` now, because there is no caller at the scheduled time. */
  declare(name: string, pattern: string, input: unknown, options: ScheduleOptions | undefined): Disposable {
    this.#parts.queues.existing(name);
    inputs.encode(input);
    const runs = new ScheduledRuns(this.#parts, {
      ...chooseScheduleOptions(options ?? {}),
      name,
      pattern,
      input,
    });
    this.#all.add(runs);
    if (options === undefined && looksLikeScheduleOptions(input) && !this.#warnedNames.has(name)) {
      this.#warnedNames.add(name);
      this.#parts.warn(
        `The input of the schedule ${JSON.stringify(pattern)} of ${name} looks like options, but has no effect on the schedule. Options are the fourth argument: every(name, pattern, null, options). If the input is correct, pass {} as the options.`,
      );
    }
    return {
      [Symbol.dispose]: () => {
        this.#all.delete(runs);
        runs.stop();
      },
    };
  }

  list(): ScheduleInfo[] {
    return [...this.#all].map(({ declaration: { name, pattern, timeZone, input }, times }) => {
      const next = times.after(this.#parts.clock.wall());
      return {
        name,
        pattern,
        timeZone: timeZone ?? new Intl.DateTimeFormat().resolvedOptions().timeZone,
        input,
        nextRun: next === undefined ? undefined : new Date(next),
      };
    });
  }

  /** Stops all schedules. Resolves when they have stored the tasks that they are adding, or have failed to. */
  async stop(): Promise<void> {
    const all = [...this.#all];
    this.#all.clear();
    for (const runs of all) runs.stop();
    await Promise.all(all.map(({ idle }) => idle));
  }
}
