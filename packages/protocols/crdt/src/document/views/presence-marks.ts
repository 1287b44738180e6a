import type { FlagType } from "../../flags/flags.ts";
import type { DotSet } from "../../kernel/dot-set.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { needsMark } from "../contents/reading.ts";
import { latticeAccess, type Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isBottom } from "../lattices/lattices.ts";
import type { FlagView } from "../leaves/flag.ts";
import { watchForOthers } from "./others-content.ts";
import { describedAs } from "./whole-items.ts";

/** Makes a record key present. With `isWhole`, undo treats even the value of a plain record as an item. */
export function markKey(writing: Writing, mark: Entry, isWhole = false): void {
  if (!isBottom(mark.current())) return;
  (mark.shape.leaf!.view(latticeAccess.required.cell(writing, mark)) as FlagView).enable();
  if (!writing.isTracked || writing.mode !== "edit") return;
  const entry = mark.above!;
  const isShared = watchForOthers(entry, writing.replica);
  writing.addInverse(describedAs({ added: { entry, isItem: isWhole || needsMark(entry), isShared } }));
}

/** Makes all given keys present, after writing below them. */
export function markKeysAbove(writing: Writing, marks: readonly Entry[]): void {
  const enable = (mark: Entry) => (state: Causal<unknown>) =>
    (mark.shape.leaf!.type as FlagType).enable(state as Causal<DotSet>, writing.replica);
  for (const mark of marks) {
    // Views record undo steps, but are slow for thousands of new keys, so use them only if there is an undo history.
    if (writing.isTracked) markKey(writing, mark);
    else if (isBottom(mark.current())) writing.change(mark.attached(), enable(mark), undefined);
  }
}
