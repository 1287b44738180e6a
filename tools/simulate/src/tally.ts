import { type Answers, tellAnswers } from "@coterie/simulation";
import type { Answer } from "./pool.ts";

/** Adds up the completed calls and the faults of many worlds. */
export class Tally {
  readonly #answers = new Map<string, Answers>();
  readonly #faults = new Map<string, number>();

  add({ answers, faults }: Pick<Answer, "answers" | "faults">): void {
    for (const [kind, { asked, answered }] of answers) {
      const sum = this.#answers.get(kind) ?? { asked: 0, answered: 0 };
      this.#answers.set(kind, { asked: sum.asked + asked, answered: sum.answered + answered });
    }
    for (const [kind, times] of faults) this.#faults.set(kind, (this.#faults.get(kind) ?? 0) + times);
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
