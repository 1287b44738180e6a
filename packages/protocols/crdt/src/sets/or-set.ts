import { refuseReplicaId } from "../arguments.ts";
import { causal, replace } from "../kernel/causal.ts";
import type { Codec, Key } from "../kernel/codec.ts";
import { reported } from "../kernel/collect.ts";
import { nextDot } from "../kernel/context.ts";
import { type DotMap, dotMap } from "../kernel/dot-map.ts";
import { type DotSet, dotSet } from "../kernel/dot-set.ts";
import type { Causal, CausalType } from "../kernel/dot-store.ts";
import { noteRemoved } from "../kernel/large-map.ts";
import { normalizeKey } from "../kernel/normalize.ts";

export type ORSet<T extends Key> = Causal<DotMap<T, DotSet>>;

export interface ORSetType<T extends Key> extends CausalType<DotMap<T, DotSet>> {
  /** Adds an element; returns the delta. */
  add(state: ORSet<T>, replica: string, element: T): ORSet<T>;
  /** Removes an element by removing all of its additions that this replica has seen; returns the delta. Adds no event. */
  remove(state: ORSet<T>, element: T): ORSet<T>;
  /** Removes all elements; returns the delta. A replica that merges it visits all of its elements. */
  clear(state: ORSet<T>): ORSet<T>;
  has(state: ORSet<T>, element: T): boolean;
  /** Lists all elements. O(n). */
  values(state: ORSet<T>): T[];
}

/**
 * A set with additions and removals, in which an addition wins over a concurrent removal. An element exists as long as any of
 * its additions has not been removed. Removed elements leave no tombstones, only their dots in the context (Bieniusa et al.,
 * "An Optimized Conflict-free Replicated Set", 2012).
 */
export function orSet<T extends Key>(codec: Codec<T>): ORSetType<T> {
  const dots = dotMap(codec, dotSet);
  // A delta may list an element without dots to say that it was removed.
  const has = (state: ORSet<T>, element: T): boolean => (state.store.get(element)?.length ?? 0) > 0;
  return {
    ...causal("or-set", dots),
    dots,
    add(state, replica, element) {
      const taken = normalizeKey(codec, element);
      const dot = nextDot(state.context, replica);
      const before = state.store.get(taken);
      if (before !== undefined) noteRemoved(dots, state, before);
      return replaceDots(state, taken, [dot], before === undefined ? [dot] : [dot, ...before]);
    },
    remove(state, element, ...rest: unknown[]) {
      refuseReplicaId("orSet.remove", element, rest);
      const taken = normalizeKey(codec, element);
      const before = state.store.get(taken) ?? [];
      noteRemoved(dots, state, before);
      return replaceDots(state, taken, [], before);
    },
    clear(state) {
      // In a map, the whole context would clear all other keys too.
      if ("sharesContext" in state)
        return replace(state, dots.bottom(), [...dots.dots(state.store)], dots.bottom());
      // All events seen so far are removed, so the delta is the whole context. It is small, because it has few ranges.
      state.store = dots.bottom();
      return reported(state, { store: dots.bottom(), context: state.context.snapshot().toMutable() });
    },
    has,
    values: (state) => [...state.store.keys()].filter((element) => has(state, element)),
  };
}

/** Changes the dots of a single element. The cost does not depend on the size of the set. */
function replaceDots<T extends Key>(state: ORSet<T>, element: T, now: DotSet, events: DotSet): ORSet<T> {
  if (now.length > 0) state.store.set(element, now);
  else state.store.delete(element);
  return replace(state, state.store, events, new Map([[element, now]]));
}
