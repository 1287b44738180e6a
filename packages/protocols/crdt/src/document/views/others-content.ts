import type { UndoHistory } from "../../sequence/undo/undo.ts";
import { isThere } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import { isEmpty, opened } from "../lattices/lattices.ts";
import { restoredForOthers } from "../leaves/leaf.ts";
import { latest } from "../leaves/register-undo.ts";

/** Returns a function that tells whether an item shows anything that another replica has written. */
export function watchForOthers(item: Entry, self: string): () => boolean {
  const shows = (entry: Entry | undefined): boolean => {
    if (entry === undefined) return false;
    const { shape, part, keys, fields } = entry;
    if (shape.leaf !== undefined) return hasOthersEvents(entry, self);
    if (shape.isList) return shows(fields?.[shape.numberOf("items")!]);
    if (part !== undefined) return part.length > 0 && showsOthersElements(part as SequencePart);
    for (const below of keys?.values() ?? [])
      if (isThere(below) && (shows(below.madeMark) || shows(below))) return true;
    return fields?.some(shows) === true;
  };
  return () => shows(item.current());
}

/** Whether a lattice has content, to which another replica has contributed. */
export function hasOthersEvents(entry: Entry, self: string): boolean {
  if (isEmpty(entry)) return false;
  const { schema, dots, leaf } = entry.shape;
  if (leaf!.hasOthers) return leaf!.hasOthers(entry, self);
  if (restoredForOthers.has(entry)) return true;
  const state = opened(entry);
  // An undo writes a register's earlier value again, but with its stamp.
  if (schema.kind === "lwwRegister") return latest(state as never)!.replica !== self;
  return [...dots!.dots(state.store)].some(({ id }) => id !== self);
}

function showsOthersElements({ engine: { sequence, self }, undo }: SequencePart): boolean {
  let found = false;
  sequence.tree.visit(0, sequence.tree.length, (replica) => {
    found ||= replica !== self;
  });
  if (found) return true;
  // An undo may have inserted a visible element in place of another replica's.
  const history = undo as UndoHistory<never> | undefined;
  for (const { replica, seq, size } of history?.replacements ?? [])
    for (let at = seq; replica !== self && at < seq + size; at++)
      if (history!.target.indexOfElement(...history!.replacementOf(replica, at)) !== undefined) return true;
  return false;
}
