import { refuseReplicaId } from "../arguments.ts";
import type { Codec, Key } from "../kernel/codec.ts";
import { reported } from "../kernel/collect.ts";
import { type Lattice, productOf } from "../kernel/lattice.ts";
import { gSet } from "./g-set.ts";

export interface TwoPhaseSet<T extends Key> {
  readonly added: Set<T>;
  readonly removed: Set<T>;
}

export interface TwoPhaseSetType<T extends Key> extends Lattice<TwoPhaseSet<T>> {
  add(state: TwoPhaseSet<T>, element: T): TwoPhaseSet<T>;
  /** Removes an element permanently, even if it was never added. */
  remove(state: TwoPhaseSet<T>, element: T): TwoPhaseSet<T>;
  has(state: TwoPhaseSet<T>, element: T): boolean;
  /** Lists all elements, and visits the removed ones too. O(n). */
  values(state: TwoPhaseSet<T>): T[];
}

/**
 * A set to which each element can be added once, and from which it can be removed once. It consists of two grow-only sets, for
 * additions and removals (Shapiro et al. 2011, specification 12).
 */
export function twoPhaseSet<T extends Key>(codec: Codec<T>): TwoPhaseSetType<T> {
  const half = gSet(codec);
  return {
    ...productOf<TwoPhaseSet<T>>("two-phase-set", { added: half, removed: half }),
    add(state, element, ...rest: unknown[]) {
      refuseReplicaId("twoPhaseSet.add", element, rest);
      return reported(state, { added: half.add(state.added, element), removed: new Set() });
    },
    remove(state, element, ...rest: unknown[]) {
      refuseReplicaId("twoPhaseSet.remove", element, rest);
      return reported(state, { added: new Set(), removed: half.add(state.removed, element) });
    },
    has: (state, element) => state.added.has(element) && !state.removed.has(element),
    values: (state) => [...state.added].filter((element) => !state.removed.has(element)),
  };
}
