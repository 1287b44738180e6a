import * as fc from "fast-check";
import { CrdtError } from "../../../src/index.ts";
import { type Mutation, mutations } from "../mutations.ts";

/** The result of applying mutated bytes: no change, or another valid state. */
export type Outcome = "equal" | "other";

/** One kind of bytes, and its recipient. */
export interface Target {
  readonly name: string;
  /** The bytes as a malicious sender would change them. */
  mutate(changes: readonly Mutation[]): Uint8Array;
  /**
   * Applies bytes and checks the result. Throws a CrdtError if they are rejected, and another error if they were
   * applied partially or left an invalid state.
   */
  take(bytes: Uint8Array): Outcome;
}

export interface Counts {
  refused: number;
  equal: number;
  other: number;
}

/** Thrown if rejected bytes changed something, or accepted ones left an invalid state. */
export class Broken extends Error {}

export function hold(condition: boolean, what: string): void {
  if (!condition) throw new Broken(what);
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

/** Runs a call on bytes that a replica has written itself. A refusal is then a fault. */
export function accepted<T>(call: () => T): T {
  try {
    return call();
  } catch (cause) {
    throw new Broken(`what was accepted is refused later: ${cause}`, { cause });
  }
}

/** Runs a change that must happen completely or not at all; `read` returns the state as bytes. */
export function wholeOrNot(read: () => Uint8Array, change: () => void): void {
  const before = read();
  try {
    change();
  } catch (error) {
    hold(sameBytes(read(), before), "what was refused has changed something");
    throw error;
  }
}

/** Tries mutations on a target and calls `tried` after each. Throws if one of them broke something. */
export async function attack(
  target: Target,
  runs: number,
  seed: number,
  tried = (_: Counts): void => {},
): Promise<Counts> {
  const counts = { refused: 0, equal: 0, other: 0 };
  await fc.assert(
    fc.property(mutations, (changes) => {
      try {
        counts[target.take(target.mutate(changes))]++;
      } catch (error) {
        if (!(error instanceof CrdtError)) throw error;
        counts.refused++;
      }
      tried(counts);
    }),
    { numRuns: runs, seed },
  );
  return counts;
}
