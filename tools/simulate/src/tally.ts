import type { Answers } from "@coterie/simulation";
import { tellAnswers } from "@coterie/simulation/internal";
import type { Answer } from "./pool.ts";

/** What a number of worlds have tolerated. */
export interface Tolerated {
  /** How many worlds skipped the check of progress. */
  readonly skippedProgress: number;
  /** How many worlds used each exception. */
  readonly exceptions: Readonly<Record<string, { readonly reason: string; readonly worlds: number }>>;
}

/** The end of a result line. */
export function tellTolerated({ skippedProgress, exceptions }: Tolerated): string {
  const used = Object.entries(exceptions).map(([name, { worlds }]) => `${worlds} ${name}`);
  return `${skippedProgress} skipped the check of progress; worlds with exceptions: ${used.join(", ") || "none"}`;
}

/** How well the faults of a number of worlds have met their calls. */
export interface Overlaps {
  readonly calls: number;
  readonly overlapped: number;
  /** The worlds in which several calls were due during a fault. */
  readonly worlds: number;
  /** Those of them in which no call overlapped a fault. */
  readonly missed: number;
}

/** Fewer calls may all go to a node that is down. */
const dueMin = 5;

export function tellOverlaps({ calls, overlapped, worlds, missed }: Overlaps): string {
  const none = missed > 0 ? ` (none in ${missed} of ${worlds} worlds)` : "";
  return `${overlapped} of ${calls} calls overlapped a fault${none}`;
}

/** Adds up the completed calls, faults, exceptions and violations of many worlds. */
export class Tally {
  readonly #answers = new Map<string, Answers>();
  readonly #faults = new Map<string, number>();
  readonly #exceptions = new Map<string, Tolerated["exceptions"][string]>();
  readonly #failedSeeds: number[] = [];
  readonly #overlaps = { calls: 0, overlapped: 0, worlds: 0, missed: 0 };
  #skippedProgress = 0;

  add({ seed, kind: violation, answers, faults, overlap, exceptions, skippedProgress }: Answer): void {
    if (violation !== undefined) this.#failedSeeds.push(seed);
    if (skippedProgress) this.#skippedProgress++;
    this.#overlaps.overlapped += overlap.calls;
    if (overlap.due >= dueMin) this.#overlaps.worlds++;
    if (overlap.due >= dueMin && overlap.calls === 0) this.#overlaps.missed++;
    for (const [name, { reason }] of exceptions)
      this.#exceptions.set(name, { reason, worlds: (this.#exceptions.get(name)?.worlds ?? 0) + 1 });
    for (const [kind, { asked, answered }] of answers) {
      this.#overlaps.calls += asked;
      const sum = this.#answers.get(kind) ?? { asked: 0, answered: 0 };
      this.#answers.set(kind, { asked: sum.asked + asked, answered: sum.answered + answered });
    }
    for (const [kind, times] of faults) this.#faults.set(kind, (this.#faults.get(kind) ?? 0) + times);
  }

  get failedSeeds(): readonly number[] {
    return this.#failedSeeds.toSorted((a, b) => a - b);
  }

  get tolerated(): Tolerated {
    return { skippedProgress: this.#skippedProgress, exceptions: Object.fromEntries(this.#exceptions) };
  }

  get overlaps(): Overlaps {
    return { ...this.#overlaps };
  }

  /** Why these worlds prove too little. Undefined if they do not. */
  get unchecked(): string | undefined {
    return this.#unanswered ?? this.#missed;
  }

  /** The faults may miss all calls in a fifth of the worlds. Bad luck gets almost four standard deviations on top. */
  get #missed(): string | undefined {
    const { worlds, missed } = this.#overlaps;
    if (missed <= worlds / 5 + 1.5 * Math.sqrt(worlds)) return undefined;
    return `NOT CHECKED: no call overlapped a fault in ${missed} of ${worlds} worlds. Begin the faults after the application has started`;
  }

  /** Names the kinds of calls that were made at least a hundred times and never answered. Undefined if there are none. */
  get #unanswered(): string | undefined {
    const silent = [...this.#answers]
      .filter(([, { asked, answered }]) => answered === 0 && asked >= 100)
      .map(([kind]) => kind);
    if (silent.length === 0) return undefined;
    return `NOT CHECKED: no call of the kinds ${silent.join(", ")} was answered in any world`;
  }

  toString(): string {
    const faults = [...this.#faults].map(([kind, times]) => `${times} ${kind}`).join(", ") || "none";
    const answers = this.#answers.size > 0 ? `answered: ${tellAnswers(this.#answers)}` : "NO CALLS WERE MADE";
    return `${answers}; faults: ${faults}`;
  }

  /** The counts as plain objects. */
  get counts(): { readonly answers: Record<string, Answers>; readonly faults: Record<string, number> } {
    return { answers: Object.fromEntries(this.#answers), faults: Object.fromEntries(this.#faults) };
  }
}
