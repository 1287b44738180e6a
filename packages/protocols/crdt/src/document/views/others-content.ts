import { isThere, partsOf } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import { isEmpty, opened } from "../lattices/lattices.ts";
import { restoredForOthers } from "../leaves/leaf.ts";
import { latest } from "../leaves/register-undo.ts";

/** Returns a function that tells whether a new item shows anything that another replica has written since. */
export function watchForOthers(item: Entry, self: string): () => boolean {
  // A key that is added again still has the removed elements of its texts and lists.
  const before = new Map<string, number>();
  for (const entry of partsOf(item.current())) if (entry.part) before.set(entry.key, othersElements(entry));
  const shows = (entry: Entry | undefined): boolean => {
    if (entry === undefined) return false;
    const { shape, part, keys, fields } = entry;
    if (shape.leaf !== undefined) return hasOthersEvents(entry, self);
    if (shape.isList) return shows(fields?.[shape.numberOf("items")!]);
    if (part !== undefined) return part.length > 0 && othersElements(entry) > (before.get(entry.key) ?? 0);
    for (const below of keys?.values() ?? [])
      if (isThere(below) && (shows(below.madeMark) || shows(below))) return true;
    return fields?.some(shows) === true;
  };
  return () => shows(item.current());
}

/** Whether a lattice has content, to which another replica has contributed. */
export function hasOthersEvents(entry: Entry, self: string): boolean {
  if (isEmpty(entry)) return false;
  if (restoredForOthers.has(entry)) return true;
  const { schema, dots } = entry.shape;
  const state = opened(entry);
  // An undo writes a register's earlier value again, but with its stamp.
  if (schema.kind === "lwwRegister") return latest(state as never)!.replica !== self;
  return [...dots!.dots(state.store)].some(({ id }) => id !== self);
}

/** The number of elements that other replicas have ever inserted into a text or list. */
function othersElements({ part }: Entry): number {
  const { sequence, self } = (part as SequencePart).engine;
  return sequence.log.elements - sequence.log.inserted(self);
}
