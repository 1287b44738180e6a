import type { Entry } from "../entries/entry.ts";
import { Feature } from "../feature.ts";
import type { AnyChange } from "../schema/schema.ts";
import type { Shape } from "../schema/shape.ts";
import type { AnyLattices, LatticeState, OutgoingState } from "./lattices.ts";

/** The code that documents need for flags, counters, registers, sets, trees, and the presence marks of record keys. */
export interface LatticePlugin {
  /** Creates the lattices of an empty document. */
  lattices(shape: Shape, top?: Entry): AnyLattices;
  encodeState(top: Entry, state: OutgoingState): Uint8Array;
  decodeState(bytes: Uint8Array, lattices: AnyLattices): LatticeState;
  /** The value of a record, or of a list of nested values. */
  recordValue(entry: Entry): unknown;
  /** Removes record keys without any content, after all texts and lists were taken out of a document. */
  dropEmpty(top: Entry): void;
  /** Tells the records above a part that it changes. */
  noteChange(part: Entry): void;
  /** The current value of a lattice, as a change. */
  change(entry: Entry): AnyChange;
  changesBetween(was: AnyLattices, is: AnyLattices): AnyChange[];
}

export const latticePlugin: Feature<LatticePlugin> = new Feature();

/** The state of the lattices by itself; undefined if nothing was ever written to them. */
export function encodedLattices(lattices: AnyLattices): Uint8Array | undefined {
  const { top } = lattices;
  return top.context.isEmpty ? undefined : latticePlugin.required.encodeState(top, lattices.state());
}
