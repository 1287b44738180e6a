import type { Clock } from "@coterie/ports";

/** Thinning keeps fewer samples than this, even if they span years. */
const samplesMax = 256;

/** Remembers when this node reached which revision. The older the samples, the fewer are kept. */
export class RecentRevisions {
  readonly #clock: Clock;
  #samples: { readonly at: number; readonly revision: number }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(revision: number): void {
    if (revision === this.#samples.at(-1)?.revision) return;
    if (this.#samples.push({ at: this.#clock.now(), revision }) > samplesMax) this.#thin();
  }

  /** Drops a sample if its neighbours are close to each other, compared with their age. */
  #thin(): void {
    const now = this.#clock.now();
    let before = Number.NEGATIVE_INFINITY;
    this.#samples = this.#samples.filter(({ at }, i, all) => {
      const next = all[i + 1]?.at;
      if (next !== undefined && next - before <= (now - next) / 2 + 0.1) return false;
      before = at;
      return true;
    });
  }

  /** The samples after a revision, the latest first. */
  after(known: number): [ageMs: number, revision: number][] {
    const now = this.#clock.now();
    this.#thin();
    const later = this.#samples.filter(({ revision }) => revision > known).reverse();
    return later.map(({ at, revision }) => [now - at, revision]);
  }
}
