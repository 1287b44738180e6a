import { refuseReplicaId } from "../arguments.ts";
import { type Codec, checkedCodec, type Key, readEach, writeEntries } from "../kernel/codec.ts";
import { reported } from "../kernel/collect.ts";
import type { Lattice } from "../kernel/lattice.ts";
import { normalizeKey } from "../kernel/normalize.ts";

export interface GSetType<T extends Key> extends Lattice<Set<T>> {
  /** Adds an element; returns the delta. */
  add(state: Set<T>, element: T): Set<T>;
}

/** A grow-only set, merged by union (Shapiro et al. 2011, specification 11). The state is a plain Set. */
export function gSet<T extends Key>(codec: Codec<T>): GSetType<T> {
  checkedCodec(codec);
  return {
    name: "g-set",
    bottom: () => new Set(),
    merge(state, other) {
      for (const element of other) state.add(element);
    },
    delta: (state, known) => new Set([...state].filter((element) => !known.has(element))),
    equals: (a, b) => a.size === b.size && [...a].every((element) => b.has(element)),
    write(writer, state) {
      writeEntries(writer, new Map([...state].map((element) => [element, 0])), codec, () => {});
    },
    read(reader) {
      const state = new Set<T>();
      readEach(reader, codec, (element) => state.add(element));
      return state;
    },
    readToMerge(state, reader) {
      const fresh: T[] = [];
      readEach(reader, codec, (element) => {
        if (!state.has(element)) fresh.push(element);
      });
      return () => {
        for (const element of fresh) state.add(element);
      };
    },
    add(state, element, ...rest: unknown[]) {
      refuseReplicaId("gSet.add", element, rest);
      const taken = normalizeKey(codec, element);
      state.add(taken);
      return reported(state, new Set([taken]));
    },
  };
}
