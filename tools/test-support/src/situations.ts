// For tests that draw their inputs: proves that the drawn inputs reached the rare cases that the test is about.
import * as fc from "fast-check";

/** The rare situations that a test is meant to reach, such as "full", "expired" or "second page". */
export class Situations<Name extends string> {
  readonly #counts: Map<Name, number>;

  constructor(...names: readonly Name[]) {
    this.#counts = new Map(names.map((name) => [name, 0]));
  }

  /** Notes that the test is in this situation, unless a condition is given that is false or undefined. */
  reach(name: Name, ...condition: [isReached?: unknown]): void {
    const count = this.#counts.get(name);
    if (count === undefined) throw new Error(`"${name}" is not in the test's list of situations`);
    if (condition.every(Boolean)) this.#counts.set(name, count + 1);
  }

  /** The situations that the test never reached. End the test with `t.deepEqual(situations.missed, [])`. */
  get missed(): Name[] {
    return [...this.#counts].filter(([, count]) => count === 0).map(([name]) => name);
  }
}

/**
 * Draws up to `maxLength` steps. Each case first draws a weight for every kind of step, and leaves some kinds out (swarm testing).
 * With equal weights, opposite steps cancel each other: a queue that is pushed and popped equally often is never full.
 */
export function swarm<Step>(kinds: readonly fc.Arbitrary<Step>[], maxLength: number): fc.Arbitrary<Step[]> {
  const weight = fc.noBias(fc.constantFrom(0, 1, 1, 2, 6));
  return fc
    .array(weight, { minLength: kinds.length, maxLength: kinds.length })
    .filter((weights) => weights.some((chosen) => chosen > 0))
    .chain((weights) => {
      const weighted = kinds.map((arbitrary, i) => ({ arbitrary, weight: weights[i]! }));
      return fc.array(fc.oneof(...weighted), { maxLength, size: "max" });
    });
}

/** Draws where a clock or a counter starts. A start at 0 hides a forgotten value, and a small one hides a cut to 32 bits. */
export const origins: fc.Arbitrary<number> = fc.noBias(
  fc.constantFrom(0, 1_000_003, 2 ** 31 - 20, 2 ** 32 - 20, 1_800_000_000_000),
);

/** Draws any Unicode character, as the `unit` of `fc.string`. The unit "binary" does the same, but takes two seconds to set up. */
export const anyCharacter: fc.Arbitrary<string> = fc
  .oneof(fc.nat(0x7f), fc.nat(0x7ff), fc.nat(0xffff), fc.nat(0x10_ffff))
  .map((code) => String.fromCodePoint(code).toWellFormed());
