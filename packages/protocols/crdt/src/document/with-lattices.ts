import { enableWinsFlag } from "../flags/flags.ts";
import { legacyLattices } from "../legacy/keyed.ts";
import { KeyedLattices, readShortChange } from "../legacy/keyed-lattices.ts";
import { pairMoves } from "./assign/hidden-moves.ts";
import { movePairing } from "./assign/plan.ts";
import { planLattice } from "./assign/plan-lattices.ts";
import { forgetCounts, noteChange } from "./contents/key-counts.ts";
import { dropEmpty, marksOf, recordValue } from "./contents/reading.ts";
import { dropRemovedKeys } from "./contents/removed-keys.ts";
import { latticeAccess } from "./contents/writing.ts";
import { markShape } from "./entries/entry.ts";
import { listOrders } from "./events.ts";
import { catchingUp } from "./exchange/outgoing.ts";
import { readSummary, stateSince, summaryOf } from "./exchange/summary.ts";
import { bytesOf, readChange, writeChange } from "./formats/change.ts";
import { DeletedParts } from "./formats/deleted-parts.ts";
import { latticeFiles } from "./formats/document.ts";
import { latticeFormat } from "./formats/lattice-format.ts";
import { Packer } from "./formats/packer.ts";
import { Packing } from "./formats/packing.ts";
import { deletedParts } from "./formats/parts.ts";
import { checkHistory, readPastChanges, writePastChanges } from "./formats/past-changes.ts";
import { decodeState, encodeState, readState, writeState } from "./formats/state.ts";
import { addToBatch, changesOf } from "./lattices/batches.ts";
import { changeEncoder } from "./lattices/change.ts";
import { latticeChange, latticeChanges } from "./lattices/lattice-changes.ts";
import { latticePlugin } from "./lattices/lattice-plugin.ts";
import { Lattices, mutate } from "./lattices/lattices.ts";
import { resultOf } from "./lattices/result.ts";
import { type FlagView, flagLeaf } from "./leaves/flag.ts";
import type { LeafSchema } from "./schema/schema.ts";
import { shapeOf } from "./schema/shape.ts";
import { includeCodecs } from "./schema/signature.ts";
import { LatticeCell } from "./views/cells.ts";
import { listOfView } from "./views/list-of-view.ts";
import { orderEvents } from "./views/order-events.ts";
import { markKeysAbove } from "./views/presence-marks.ts";
import { recordView, removalCheck } from "./views/record-views.ts";
import { includeItems } from "./views/whole-items.ts";

/** The presence mark of a record key, which keeps the key even if its value is empty. */
const presence: LeafSchema<"presence", FlagView, boolean> = {
  kind: "presence",
  leaf: flagLeaf(enableWinsFlag),
};

/** Provides the code that documents need for lattices and records. */
export function includeLattices(): void {
  includeCodecs();
  includeItems();
  movePairing.provided = pairMoves;
  listOrders.provided = orderEvents;
  markShape.provided = shapeOf(presence);
  changeEncoder.provided = bytesOf;
  latticeFormat.provided = { writeChange, readChange, writeState, readState };
  latticeFiles.provided = {
    writePastChanges,
    readPastChanges,
    checkHistory,
    packer: (contents, reader) => new Packer(new Packing(contents, reader)),
  };
  deletedParts.provided = DeletedParts;
  catchingUp.provided = { resultOf, summaryOf, readSummary, stateSince };
  legacyLattices.provided = { KeyedLattices, readShortChange };
  latticePlugin.provided = {
    lattices: (shape, top) => new Lattices(shape, top),
    encodeState,
    decodeState,
    recordValue,
    dropEmpty(top) {
      forgetCounts(top);
      dropEmpty(top);
    },
    noteChange,
    change: latticeChange,
    changesBetween: latticeChanges,
  };
  latticeAccess.provided = {
    cell: (writing, entry) => new LatticeCell(writing, entry, true),
    recordView: (writing, entry) =>
      entry.shape.isList ? listOfView(writing, entry) : recordView(writing, entry),
    mutate,
    addToBatch,
    changesOf,
    removalCheck,
    marksOf,
    markKeysAbove,
    dropRemovedKeys,
    plan: planLattice,
  };
}
