// For tests that draw their inputs: proves that the drawn inputs reached the rare cases that the test is about.

/** The rare situations that a test is meant to reach, such as "full", "expired" or "second page". */
export class Situations<Name extends string> {
  readonly #counts: Map<Name, number>;

  constructor(...names: readonly Name[]) {
    this.#counts = new Map(names.map((name) => [name, 0]));
  }

  /** Notes that the test is in this situation, if `isReached`. */
  reach(name: Name, isReached = true): void {
    const count = this.#counts.get(name);
    if (count === undefined) throw new Error(`"${name}" is not in the test's list of situations`);
    if (isReached) this.#counts.set(name, count + 1);
  }

  /** The situations that the test never reached. End the test with `t.deepEqual(situations.missed, [])`. */
  get missed(): Name[] {
    return [...this.#counts].filter(([, count]) => count === 0).map(([name]) => name);
  }
}
