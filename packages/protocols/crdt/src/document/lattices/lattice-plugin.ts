import type { KeyedLattices, readShortChange } from "../../legacy/keyed-lattices.ts";
import type { Contents } from "../contents/contents.ts";
import type { Entry } from "../entries/entry.ts";
import type { readSummary, stateSince, summaryOf } from "../exchange/summary.ts";
import { Feature } from "../feature.ts";
import type { bytesOf, readChange, writeChange } from "../formats/change.ts";
import type { DeletedParts } from "../formats/deleted-parts.ts";
import type { Packer } from "../formats/packer.ts";
import type { PartsReader } from "../formats/parts.ts";
import type { checkHistory, readPastChanges, writePastChanges } from "../formats/past-changes.ts";
import type { decodeState, encodeState, readState, writeState } from "../formats/state.ts";
import { lacksType } from "../schema/hidden-fields.ts";
import type { AnyChange } from "../schema/schema.ts";
import type { Shape } from "../schema/shape.ts";
import type { AnyLattices } from "./lattices.ts";
import type { resultOf } from "./result.ts";

/** The code that documents need for flags, counters, registers, sets, trees, and the presence marks of record keys. */
export interface LatticePlugin {
  /** Creates the lattices of an empty document. */
  lattices(shape: Shape, top?: Entry): AnyLattices;
  readonly writeChange: typeof writeChange;
  readonly readChange: typeof readChange;
  readonly bytesOf: typeof bytesOf;
  readonly writeState: typeof writeState;
  readonly readState: typeof readState;
  readonly encodeState: typeof encodeState;
  readonly decodeState: typeof decodeState;
  readonly writePastChanges: typeof writePastChanges;
  readonly readPastChanges: typeof readPastChanges;
  readonly checkHistory: typeof checkHistory;
  readonly resultOf: typeof resultOf;
  readonly summaryOf: typeof summaryOf;
  readonly readSummary: typeof readSummary;
  readonly stateSince: typeof stateSince;
  readonly DeletedParts: typeof DeletedParts;
  readonly KeyedLattices: typeof KeyedLattices;
  readonly readShortChange: typeof readShortChange;
  packer(contents: Contents, reader: PartsReader): Packer;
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

/** The plugin, for bytes that have lattices. Throws InvalidUpdateError if the program has none. */
export function receivedLattices(): LatticePlugin {
  if (latticePlugin.provided === undefined) throw lacksType(undefined);
  return latticePlugin.provided;
}

/** The state of the lattices by itself; undefined if nothing was ever written to them. */
export function encodedLattices(lattices: AnyLattices): Uint8Array | undefined {
  const { top } = lattices;
  return top.context.isEmpty ? undefined : latticePlugin.required.encodeState(top, lattices.state());
}
