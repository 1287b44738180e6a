import { type Dot, TooLargeError } from "@coterie/clocks";
import { refuseReplicaId } from "../arguments.ts";
import { refuseAsync, syncResult } from "../callbacks.ts";
import { InvalidArgumentError } from "../errors.ts";
import { causal, Delta, eventsOf, replace } from "../kernel/causal.ts";
import type { Codec, Key } from "../kernel/codec.ts";
import { collect, joinDeltas, reported } from "../kernel/collect.ts";
import { type DotMap, dotMap } from "../kernel/dot-map.ts";
import type { Causal, CausalType, InMap } from "../kernel/dot-store.ts";
import { isLarge, noteRemoved, noteReplaced } from "../kernel/large-map.ts";
import { copy } from "../kernel/lattice.ts";
import { dotsTest, keepNames } from "../kernel/names.ts";
import { normalizeKey } from "../kernel/normalize.ts";

export type ORMap<K extends Key, Store> = Causal<DotMap<K, Store>>;

export interface ORMapType<K extends Key, Store> extends CausalType<DotMap<K, Store>> {
  /**
   * Changes the value under a key with mutators of the value's type; returns one delta for all of them. Creates the value if
   * there is none. `change` returns the last mutator's delta, or the value.
   * Example: `map.update(state, "votes", (votes) => counter.add(votes, replica, 1))`.
   */
  update(state: ORMap<K, Store>, key: K, change: (value: Causal<Store>) => Causal<Store>): ORMap<K, Store>;
  /** Removes a key, and all changes to its value that this replica has seen. Concurrent changes survive. O(value). */
  remove(state: ORMap<K, Store>, key: K): ORMap<K, Store>;
  has(state: ORMap<K, Store>, key: K): boolean;
  /** Lists all keys, but not those that a delta only removes. O(n). */
  keys(state: ORMap<K, Store>): K[];
  /** The value under a key, for reading. If there is no value, returns the bottom state. */
  get(state: ORMap<K, Store>, key: K): Causal<Store>;
}

/**
 * A map of causal values, which can be maps themselves. All values share the map's context, so a key that is removed and added
 * again starts empty, and concurrent changes to its value win over the removal (Riak's map with reset-remove; Almeida et al.
 * 2018, section 7.4). Throws InvalidArgumentError if the values are not of a causal type.
 */
export function orMap<K extends Key, Store>(key: Codec<K>, values: CausalType<Store>): ORMapType<K, Store> {
  if (values?.dots === undefined)
    throw new InvalidArgumentError(
      "The values of a map must have a causal type: orSet, removeWinsSet, mvRegister, causalCounter, a flag, movableTree or orMap.",
    );
  const dots = dotMap(key, values.dots);
  const get = (state: ORMap<K, Store>, name: K): Causal<Store> => ({
    store: state.store.get(name) ?? values.dots.bottom(),
    context: state.context,
  });
  const lattice = causal(`or-map of ${values.name}`, dots);
  const type = { ...lattice, dots };
  const hasDots = dotsTest(values.dots);
  /** The delta for a change to a value. If its events have too many gaps, the outermost map returns its whole state. */
  const deltaOf = (
    state: ORMap<K, Store>,
    store: DotMap<K, Store>,
    change: Causal<Store>,
  ): ORMap<K, Store> => {
    try {
      return { store, context: change.context };
    } catch (error) {
      if (!(error instanceof TooLargeError)) throw error;
      return "sharesContext" in state ? new Delta(store, [...eventsOf(change)]) : copy(lattice, state);
    }
  };
  /** The delta for all changes to a value. The value itself is no delta: its context would remove all other keys. */
  const joined = (
    state: ORMap<K, Store>,
    name: K,
    value: Causal<Store>,
    deltas: readonly Causal<Store>[],
  ): ORMap<K, Store> => {
    const delta = joinDeltas(values, value, deltas);
    if (delta === value) return "sharesContext" in state ? state : copy(lattice, state);
    const isEmpty = values.dots.isBottom(delta.store);
    const store: DotMap<K, Store> = isEmpty ? new Map() : new Map([[name, delta.store]]);
    const whole = deltaOf(state, store, delta);
    const hasContext = whole.store === store && !(whole instanceof Delta);
    if ((isEmpty || deltas.length > 1) && hasContext && isLarge(dots, state.store)) {
      const parts = deltas.map((part) => ({ store: new Map([[name, part.store]]), context: part.context }));
      keepNames(type, whole, parts, state);
    }
    return whole;
  };
  const otherEvent = (state: ORMap<K, Store> & Partial<InMap>, name: K): Dot | undefined => {
    for (const [other, store] of state.store)
      if (other !== name) for (const event of values.dots.dots(store)) return event;
    return state.otherEvent?.();
  };
  /** `since` of a value reports all events of the other keys as removed, so one of them is enough to tell. */
  const removesOthers = (delta: Causal<Store>, value: InMap): boolean => {
    const event = delta instanceof Delta ? undefined : value.otherEvent();
    return event !== undefined && delta.context.has(event.id, event.counter);
  };
  /** Whether the function passed to `update` has returned a delta, rather than the value. Throws if it is neither. */
  const isDelta = (returned: Causal<Store>, value: Causal<Store> & InMap): boolean => {
    if (returned instanceof Delta) return true;
    if (syncResult("The function passed to update", returned)?.context === undefined)
      throw new InvalidArgumentError(
        "The function passed to update must return the delta of the value's mutator. Its changes were kept here.",
      );
    if (returned.context === value.context && returned.store === value.store) return false;
    if (returned.context.includes(value.context)) {
      if (values.dots.equals(returned.store, value.store)) return false;
      if (value.otherEvent() === undefined) return true;
    } else if (value.context.includes(returned.context) || !removesOthers(returned, value)) return true;
    throw new InvalidArgumentError(
      "The function passed to update returned another state, which would remove all other keys. Apply the mutators to the " +
        "value that the function receives, and return the last delta.",
    );
  };
  return {
    ...type,
    update(state: ORMap<K, Store> & Partial<InMap>, name, change) {
      refuseAsync("The function passed to update", change);
      const taken = normalizeKey(key, name);
      const value: Causal<Store> & InMap = {
        store: get(state, taken).store,
        context: state.context,
        sharesContext: true,
        otherEvent: () => otherEvent(state, taken),
        merged: [],
        noteRemoved(changed, events, present) {
          if (changed === state.store.get(taken)) noteRemoved(dots, state, events, present);
        },
      };
      const deltas: Causal<Store>[] = [];
      let isStored = false;
      const store = (): void => {
        isStored = true;
        const before = state.store.get(taken) ?? values.dots.bottom();
        if (values.dots.isBottom(value.store)) state.store.delete(taken);
        else state.store.set(taken, value.store);
        // Sets and maps change in place, and report their removals themselves.
        if (before !== value.store) noteReplaced(dots, state, before, value.store);
      };
      try {
        const returned = collect<Causal<Store>>(value, deltas, change);
        store();
        const hasDelta = isDelta(returned, value);
        if (hasDelta && !deltas.includes(returned))
          deltas.push(removesOthers(returned, value) ? value : returned);
        // What was merged cannot serve as a delta: a copy of the value has the events of other keys.
        if (!value.merged.every((context) => hasDelta && returned.context.includes(context)))
          deltas.push(value);
      } catch (error) {
        if (value.merged.length > 0) deltas.push(value);
        // Sets, maps and trees change in place, so their changes remain, and the peers need them.
        if (state.store.get(taken) === value.store) store();
        if (isStored && deltas.length > 0) reported(state, joined(state, taken, value, deltas));
        throw error;
      }
      return reported(state, joined(state, taken, value, deltas));
    },
    remove(state, name, ...rest: unknown[]) {
      refuseReplicaId("orMap.remove", name, rest, state.store);
      const before = state.store.get(name);
      if (before === undefined) return replace(state, state.store, [], new Map());
      state.store.delete(name);
      const removal = new Delta(values.dots.bottom(), [...values.dots.dots(before)]);
      noteRemoved(dots, state, removal.events);
      return reported(state, deltaOf(state, new Map([[name, removal.store]]), removal));
    },
    has(state, name) {
      const store = state.store.get(name);
      return store !== undefined && hasDots(store);
    },
    keys(state) {
      const keys = [...state.store.keys()];
      for (const store of state.store.values())
        if (!hasDots(store)) return keys.filter((name) => hasDots(state.store.get(name)!));
      return keys;
    },
    get,
  };
}
