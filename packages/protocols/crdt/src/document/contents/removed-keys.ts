import type { Entry } from "../entries/entry.ts";
import type { Inverse } from "../views/whole-items.ts";
import { dropEmpty, isInUse } from "./reading.ts";
import type { Writing } from "./writing.ts";

/** Below this number of emptied parts, a search for removed keys is not worth its time. */
const EMPTIED_MIN = 256;

/** Removes empty record keys once enough parts were emptied to pay for the search. Call it between transactions. */
export function dropRemovedKeys({ contents: { lattices }, undoable, redoable }: Writing): void {
  // No search has counted the entries of a document that was just loaded.
  if (lattices.emptied < EMPTIED_MIN || 4 * lattices.emptied < outerKeys(lattices.top)) return;
  // An undo recognizes its earlier writes by their entries, so these must stay.
  const undone = new Set<Entry | undefined>();
  let inverses = 0;
  for (const step of [...undoable, ...redoable]) {
    inverses += step.inverses.length;
    for (const { entry } of step.inverses as Inverse[]) undone.add(entry?.current());
  }
  lattices.emptied = -inverses - dropEmpty(lattices.top, (part) => isInUse(part) || undone.has(part));
}

/** Counts the keys of the outermost records, without visiting them. */
function outerKeys({ keys, fields }: Entry): number {
  let count = keys?.size ?? 0;
  for (const field of fields ?? []) if (field !== undefined) count += outerKeys(field);
  return count;
}
