import type { FlagType } from "../flags/flags.ts";
import type { Causal } from "../kernel/causal.ts";
import type { DotSet } from "../kernel/dot-set.ts";
import type { Entry } from "./entry.ts";
import { isBottom } from "./lattices.ts";
import type { FlagView } from "./leaves/flag.ts";
import { latticeAccess, type Writing } from "./writing.ts";

/** Makes a record key present. */
export function markKey(writing: Writing, mark: Entry): void {
  if (!isBottom(mark.current())) return;
  const cell = latticeAccess.required.cell(writing, mark);
  (mark.shape.leaf!.view(cell) as FlagView).enable();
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
