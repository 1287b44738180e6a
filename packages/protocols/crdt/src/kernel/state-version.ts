import type { Comparable, Ordering } from "@coterie/clocks";
import { InvalidArgumentError } from "../errors.ts";
import { decode, encode, type Lattice } from "./lattice.ts";

/** The version of a state or delta, for `compare` of @coterie/clocks. Later changes to the state do not affect it. */
export interface StateVersion extends Comparable<StateVersion> {
  /** The name of the state's type. */
  readonly type: string;
  /** The encoded state. Its causal context would not be enough, because a removal adds no event to a context. */
  readonly bytes: Uint8Array;
}

/**
 * The version of a set, map, counter, register, flag or tree, for `compare` of @coterie/clocks. Version a is "before" b if merging
 * b changes a, but merging a does not change b. Takes time and memory in proportion to the state. Throws InvalidArgumentError.
 */
export function versionOf<State>(type: Lattice<State>, state: State): StateVersion {
  const bytes = encode(type, state);
  return {
    type: type.name,
    bytes,
    compare(other: StateVersion): Ordering {
      if (other?.type !== type.name)
        throw new InvalidArgumentError(
          `compare() requires versionOf(type, state) with the type ${type.name} on both sides.`,
        );
      const [joined, theirs] = [decode(type, bytes), decode(type, other.bytes)];
      type.merge(joined, theirs);
      const isCovered = type.equals(joined, theirs);
      if (type.equals(joined, decode(type, bytes))) return isCovered ? "equal" : "after";
      return isCovered ? "before" : "concurrent";
    },
  };
}
