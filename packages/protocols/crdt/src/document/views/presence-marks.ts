import type { FlagType } from "../../flags/flags.ts";
import type { Causal } from "../../kernel/causal.ts";
import type { DotSet } from "../../kernel/dot-set.ts";
import { needsMark } from "../contents/reading.ts";
import { latticeAccess, type Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isBottom, opened } from "../lattices/lattices.ts";
import type { FlagView } from "../leaves/flag.ts";
import { isOwn } from "../leaves/leaf.ts";
import { watchForOthers } from "./others-content.ts";

/** Makes a record key present. */
export function markKey(writing: Writing, mark: Entry): void {
  if (!isBottom(mark.current())) return;
  const key = mark.above!;
  if (writing.isTracked && writing.isEdited && isItem(key)) {
    writing.removalCheck(mark)();
    addItem(writing, mark, watchForOthers(key, writing.replica));
  } else (mark.shape.leaf!.view(latticeAccess.required.cell(writing, mark)) as FlagView).enable();
}

/** Whether an entry is a value of a `removeWinsRecord` or `listOf`, whose removal hides all its content. */
export function isItem(entry: Entry): boolean {
  return needsMark(entry) || (entry.isKey && entry.above!.above?.shape.isList === true);
}

/** The value of the nearest record key at or above an entry. */
export function keyAbove(entry: Entry | undefined): Entry | undefined {
  return entry === undefined || entry.isKey ? entry : keyAbove(entry.above);
}

/**
 * Sets an item's mark. Undo keeps the mark if another replica has written into the item. It then also keeps the first values of
 * the item's registers, because programs rely on fields such as the type of a shape.
 */
function addItem(writing: Writing, mark: Entry, isShared: () => boolean): void {
  const { replica } = writing;
  const type = mark.shape.leaf!.type as FlagType;
  const turn = (to: "enable" | "disable", inverse: () => void): void =>
    writing.change(mark.attached(), (state) => type[to](state as Causal<DotSet>, replica), inverse);
  const undo = (): void => void writing.addedItems!.set(mark.current(), remove);
  const registers: (() => void)[] = [];
  const redo = (): void => {
    if (isBottom(mark.current())) addItem(writing, mark, isShared);
  };
  const remove = (mayStay: boolean): boolean => {
    const current = mark.current();
    if (!isBottom(current) && mayStay && isShared()) return false;
    for (const inverse of registers.toReversed()) inverse();
    if (!isBottom(current) && isOwn(opened(current).store as DotSet, replica)) turn("disable", redo);
    return true;
  };
  turn("enable", undo);
  writing.newItems ??= new Map();
  writing.newItems.set(mark.current().above!, registers);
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
