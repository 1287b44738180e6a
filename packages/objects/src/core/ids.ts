import type { Outcome } from "./outcome.ts";

/** The wall clocks of two nodes may differ by this much, and a repeated call may have waited this long. */
const marginMs = 5_000;

/** An entry of an object's list of results. */
export const idEntry = (id: string, outcome: Outcome, at: number): string =>
  `${JSON.stringify([id, at])}\n${outcome}`;

/** The outcomes of an object's latest calls with an id, oldest first. */
export class RecentIds {
  readonly #calls: Map<string, { readonly outcome: Outcome; readonly at: number }> = new Map();

  get(id: string): Outcome | undefined {
    return this.#calls.get(id)?.outcome;
  }

  add(id: string, outcome: Outcome, at: number, kept: number): void {
    this.#calls.set(id, { outcome, at });
    for (const oldest of this.#calls.keys()) {
      if (this.#calls.size <= kept) break;
      this.#calls.delete(oldest);
    }
  }

  addEntry(entry: string): void {
    const end = entry.indexOf("\n");
    const [id, at] = JSON.parse(entry.slice(0, end));
    this.add(id, entry.slice(end + 1), at, Number.POSITIVE_INFINITY);
  }

  /** Whether a call at this time of the wall clock may be older than all of these calls. */
  beginsAfter(time: number): boolean {
    const [oldest] = this.#calls.values();
    return oldest !== undefined && oldest.at >= time - marginMs;
  }
}
