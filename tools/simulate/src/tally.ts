import { type Answers, tellAnswers } from "@coterie/simulation";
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

/** Adds up the completed calls, faults, exceptions and violations of many worlds. */
export class Tally {
  readonly #answers = new Map<string, Answers>();
  readonly #faults = new Map<string, number>();
  readonly #exceptions = new Map<string, Tolerated["exceptions"][string]>();
  readonly #failedSeeds: number[] = [];
  #skippedProgress = 0;

  add({ seed, kind: violation, answers, faults, exceptions, skippedProgress }: Answer): void {
    if (violation !== undefined) this.#failedSeeds.push(seed);
    if (skippedProgress) this.#skippedProgress++;
    for (const [name, { reason }] of exceptions)
      this.#exceptions.set(name, { reason, worlds: (this.#exceptions.get(name)?.worlds ?? 0) + 1 });
    for (const [kind, { asked, answered }] of answers) {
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

  /** Names the kinds of calls that were made at least a hundred times and never answered. Undefined if there are none. */
  get unchecked(): string | undefined {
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
