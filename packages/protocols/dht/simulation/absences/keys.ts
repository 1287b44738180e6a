// A horizon rises only in the arc of a dropped tombstone. So these keys are neighbours on the ring, in five groups.
import { identifierOf } from "../../src/core/identifiers.ts";

const candidates = Array.from({ length: 5_000 }, (_, i) => `k${i}`).sort(
  (one, other) => identifierOf(one) - identifierOf(other),
);

function fromEachGroup(from: number, to: number): string[] {
  return [0, 1_000, 2_000, 3_000, 4_000].flatMap((first) => candidates.slice(first + from, first + to));
}

export const usualKeys: readonly string[] = fromEachGroup(0, 3);
/** Keys whose values fill the table. */
export const fillerKeys: readonly string[] = fromEachGroup(3, 5);
/** Keys that only a table that was founded apart writes. */
export const apartKeys: readonly string[] = fromEachGroup(5, 7);
export const allKeys: readonly string[] = [...usualKeys, ...fillerKeys, ...apartKeys];
