import type { Dot } from "@coterie/clocks";
import { InvalidArgumentError, RemovedValueError } from "../../errors.ts";
import { apply } from "../../kernel/causal.ts";
import { keyCountOf } from "../contents/key-counts.ts";
import { isThere, keysOf, marksOf, needsMark, partsOf } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isBottom } from "../lattices/lattices.ts";
import { restoredForOthers } from "../leaves/leaf.ts";
import type { RecordView } from "../schema/schema.ts";
import { INFERRED } from "../schema/signature-bits.ts";
import { isBlank, LatticeCell } from "./cells.ts";
import { hasOthersEvents, watchForOthers } from "./others-content.ts";
import { markKey, markKeysAbove } from "./presence-marks.ts";
import { viewOf } from "./views.ts";
import { describedAs, markDots } from "./whole-items.ts";

export function recordView(writing: Writing, record: Entry): RecordView<unknown> {
  const under = (key: string): Entry => record.current().under(checkedKey(key));
  return {
    get size() {
      return keyCountOf(record.current(), { keysOf, isThere });
    },
    at: (key) => viewOf(writing, under(key)),
    add(key) {
      const entry = under(key);
      writing.transact(() => {
        const isNew = needsMark(entry) && !isThere(entry);
        // Changes that lost against a removal are still stored, and must not appear in the new value.
        const hidden = isNew ? partsOf(entry) : [];
        const above = isNew ? marksOf(record.current()) : [];
        markKey(writing, entry.mark, writing.isTracked && canBeHalf(entry) && !isThere(entry));
        markKeysAbove(writing, above);
        for (const part of hidden) reset(writing, part, true);
      });
      return viewOf(writing, entry);
    },
    has: (key) => isThere(under(key)),
    keys: () => keysOf(record.current()),
    delete(key) {
      const entry = under(key);
      if (!isThere(entry) && !needsMark(entry)) return;
      writing.transact(() => {
        if (writing.isTracked) noteRemovals(writing, entry);
        for (const part of [...partsOf(entry), entry.mark]) reset(writing, part);
      });
    },
  };
}

/** Whether a value is a map whose fields belong together. Counters, sets and flags are complete without a user's changes. */
function canBeHalf({ shape: { schema, names, fields } }: Entry): boolean {
  return (
    schema.kind === "map" &&
    names.length > 1 &&
    fields.some((field) => !/(counter|set|flag)$/i.test(field.schema.kind))
  );
}

/** Tells the undo history about the keys at and below an entry, before they are removed. */
function noteRemovals(writing: Writing, entry: Entry): void {
  if (entry.isKey) {
    if (!isThere(entry)) return;
    const [value, isShared] = [writing.contents.value(entry), watchForOthers(entry, writing.replica)];
    const removed = { entry, isItem: needsMark(entry), marks: markDots(entry), isShared, value };
    writing.addInverse(describedAs({ removed }));
  }
  for (const below of entry.keys?.values() ?? entry.fields ?? []) if (below) noteRemovals(writing, below);
}

/** Removes everything that this replica has seen of a part below a key. */
function reset(writing: Writing, entry: Entry, isHidden = false): void {
  const { leaf } = entry.shape;
  if (leaf === undefined) {
    const part = entry.part as SequencePart | undefined;
    if (part !== undefined && part.length > 0) writing.edit(entry, () => part.clear());
  } else if (!isBlank(entry))
    removeEvents(writing, entry, leaf.saved?.(entry) ?? leaf.value(entry), () => true, isHidden);
}

/** Removes events of a lattice; undo restores the value. */
function removeEvents(
  writing: Writing,
  entry: Entry,
  value: unknown,
  isChosen: (event: Dot) => boolean,
  isHidden: boolean,
): void {
  const { replica } = writing;
  const { dots, remove } = entry.shape.leaf!;
  const isOthers = writing.isTracked && !isHidden && hasOthersEvents(entry.current(), replica);
  restoredForOthers.delete(entry.current());
  let saved = value;
  writing.change(
    entry.attached(),
    (state) => {
      if (!remove) return apply(dots, state, dots.bottom(), [...dots.dots(state.store)].filter(isChosen));
      const operations = writing.history().size;
      // A key of a `listOf` is never added again. An inferred counter may be a register, whose readers know no notes.
      const leavesNotes = !isInList(entry) && !(entry.shape.signature & INFERRED);
      const [delta, removed] = remove(state, { replica, operations, isChosen, leavesNotes });
      saved = removed;
      return delta;
    },
    describedAs({ entry }, () => {
      restore(writing, entry, saved, isHidden);
      if (isOthers) restoredForOthers.add(entry.current());
    }),
  );
}

/** Whether the innermost key of an entry is an item of a `listOf`. */
function isInList({ isKey, above }: Entry): boolean {
  return isKey ? above!.above?.shape.isList === true : isInList(above!);
}

/** Restores a removed value. Undoing the restoration removes only what this replica has written there since. */
function restore(writing: Writing, entry: Entry, value: unknown, isHidden: boolean): void {
  const { replica } = writing;
  const leaf = entry.shape.leaf!;
  const cell = new LatticeCell(writing, entry, false);
  const first = entry.context.next(replica).counter;
  leaf.restore(leaf.view(cell), value, cell, isHidden);
  const isRestored = ({ id, counter }: Dot): boolean => id === replica && counter >= first;
  writing.addInverse(describedAs({ entry }, () => removeEvents(writing, entry, value, isRestored, isHidden)));
}

export function checkedKey(key: string): string {
  if (typeof key === "string" && key.isWellFormed()) return key;
  throw new InvalidArgumentError("The key of a record must be well-formed text.");
}

/** If the entry is in a value of a `listOf` or `removeWinsRecord`, returns a function that throws if that value is missing. */
export function removalCheck(writing: Writing, entry: Entry): (() => void) | undefined {
  const items = itemsAbove(entry);
  if (items.length === 0) return undefined;
  return () => {
    if (writing.mode !== "edit") return;
    for (const { above, mark } of items)
      if (isBottom(mark.current()))
        throw new RemovedValueError((above!.above?.shape.isList ? above!.above : above!).key);
  };
}

/** The values above a part whose removal wins, outermost first. The presence mark of a value is not inside that value. */
function itemsAbove(part: Entry): Entry[] {
  const found: Entry[] = [];
  for (let at = part.name === 0 ? part.above!.above : part; at !== undefined; at = at.above)
    if (needsMark(at)) found.unshift(at);
  return found;
}
