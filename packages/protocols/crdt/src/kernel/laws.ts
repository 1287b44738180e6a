import { equalBytes } from "@coterie/ports";
import { syncResult } from "../callbacks.ts";
import { copy, decode, encode, type Lattice, mergeEncoded } from "./lattice.ts";

/**
 * Checks the laws of a CRDT on given states, which should come from replicas with a shared history: the semilattice laws for
 * states and deltas, and the encoding. Returns a description of each violated law, or an empty array. O(n^3) merges.
 *
 * Use this function to test your own types, with states from a property-testing library.
 */
export function brokenLaws<State>(type: Lattice<State>, states: readonly State[]): string[] {
  const broken: string[] = [];
  const check = (law: string, holds: boolean): void => {
    if (!syncResult("type.equals", holds)) broken.push(`${type.name}: ${law}`);
  };
  for (const a of states) {
    check("a state equals its copy", type.equals(copy(type, a), a));
    check("merging is idempotent", type.equals(join(type, a, a), a));
    check("bottom is neutral", type.equals(join(type, a, type.bottom()), a));
    check("a decoded state equals the encoded one", type.equals(decode(type, encode(type, a)), a));
    for (const b of states) {
      const both = join(type, a, b);
      check("merging is commutative", type.equals(both, join(type, b, a)));
      check("merging only adds", type.equals(join(type, both, a), both));
      check("a delta has the same effect as the state", type.equals(join(type, b, type.delta(a, b)), both));
      const sent = decode(type, encode(type, type.delta(a, b)));
      check("an encoded delta has the same effect as the state", type.equals(join(type, b, sent), both));
      const merged = copy(type, b);
      mergeEncoded(type, merged, encode(type, a));
      check("an encoded state has the same effect as the state", type.equals(merged, both));
      const other = join(type, b, a);
      check("equal states have equal bytes", equalBytes(encode(type, both), encode(type, other)));
      for (const c of states) {
        check("merging is associative", type.equals(join(type, both, c), join(type, a, join(type, b, c))));
        const deltas = join(type, type.delta(a, c), type.delta(b, c));
        check(
          "deltas may be merged before they are sent",
          type.equals(join(type, c, deltas), join(type, c, both)),
        );
      }
    }
  }
  return [...new Set(broken)];
}

function join<State>(type: Lattice<State>, a: State, b: State): State {
  const joined = copy(type, a);
  type.merge(joined, b);
  return joined;
}
