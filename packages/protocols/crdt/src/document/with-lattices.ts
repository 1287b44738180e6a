import { enableWinsFlag } from "../flags/flags.ts";
import { OrderedLookup } from "../kernel/ordered-lookup.ts";
import { planLattice } from "./assign/plan-lattices.ts";
import { LatticeCell } from "./cells.ts";
import { deltaWriter, writeDeltas } from "./change.ts";
import { readChange, writeChange } from "./change-format.ts";
import { includeLatticeFormat } from "./document-format.ts";
import { markShape } from "./entry.ts";
import { recordLookup } from "./key-lookup.ts";
import { latticeChange, latticeChanges } from "./lattice-changes.ts";
import { latticePlugin } from "./lattice-plugin.ts";
import { Lattices } from "./lattices.ts";
import { type FlagView, flagLeaf } from "./leaves/flag.ts";
import { withLengths } from "./lengths.ts";
import { markKeysAbove } from "./presence-marks.ts";
import { dropEmpty, marksOf, recordValue } from "./reading.ts";
import { listOfView, recordView, removalCheck } from "./record-views.ts";
import type { LeafSchema } from "./schema.ts";
import { shapeOf } from "./shape.ts";
import { includeCodecs } from "./signature.ts";
import { stateSince, summaryOf } from "./summary.ts";
import { latticeAccess } from "./writing.ts";

/** The presence mark of a record key, which keeps the key even if its value is empty. */
const presence: LeafSchema<"presence", FlagView, boolean> = {
  kind: "presence",
  leaf: flagLeaf(enableWinsFlag),
};

/** Provides the code that documents need for lattices and records. */
export function includeLattices(): void {
  includeCodecs();
  markShape.provided = shapeOf(presence);
  includeLatticeFormat();
  deltaWriter.provided = writeDeltas;
  recordLookup.provided = OrderedLookup;
  latticePlugin.provided = {
    lattices: (shape) => new Lattices(shape),
    writeChange,
    readChange,
    withLengths,
    summaryOf,
    stateSince,
    recordValue,
    dropEmpty,
    change: latticeChange,
    changesBetween: latticeChanges,
  };
  latticeAccess.provided = {
    cell: (writing, entry) => new LatticeCell(writing, entry, true),
    recordView: (writing, entry) =>
      entry.shape.isList ? listOfView(writing, entry) : recordView(writing, entry),
    removalCheck,
    marksOf,
    markKeysAbove,
    plan: planLattice,
  };
}
