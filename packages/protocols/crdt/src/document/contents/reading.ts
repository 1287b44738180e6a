import { type Entry, inKeyOrder, type ReadablePart } from "../entries/entry.ts";
import { partAt } from "../entries/key-lookup.ts";
import {
  copied,
  isPacked,
  NOT_THERE,
  type PackedKey,
  PackedKeys,
  presentPacked,
  storedKeys,
} from "../entries/packed-keys.ts";
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import { type AnyLattices, isBottom, isEmpty, opened } from "../lattices/lattices.ts";
import { NoLattices } from "../lattices/no-lattices.ts";
import type { RecordSchema, Schema } from "../schema/schema.ts";
import { shapeOf } from "../schema/shape.ts";

/** The content of a document at the current or an earlier version. */
export class Reading<Part extends ReadablePart> {
  readonly top: Entry;
  lattices: AnyLattices;
  /** Read `sequences` instead. The load of a document with packed keys replaces this map. */
  listed: Map<string, Part> = new Map();
  /** Entries with texts and lists that are not yet in `listed`, which needs their keys. Writing does not. */
  #unlisted: Entry[] = [];

  /** Creates a reading without content, or with the given encoded state of the lattices. */
  constructor(root: Schema, lattices?: Uint8Array) {
    const shape = shapeOf(root);
    this.lattices = latticePlugin.provided?.lattices(shape) ?? new NoLattices(shape);
    this.top = this.lattices.top;
    if (lattices !== undefined)
      this.lattices.merge(latticePlugin.required.decodeState(lattices, this.lattices));
  }

  /** Call this before receiving bytes: the program may have loaded its first lattice type after it has created the document. */
  includeLattices(): void {
    if (this.lattices instanceof NoLattices && latticePlugin.provided)
      this.lattices = latticePlugin.provided.lattices(this.top.shape, this.top);
  }

  get root(): Schema {
    return this.top.shape.schema;
  }

  /** All texts and lists. Looking one up unpacks its record key, and iterating unpacks all keys. */
  get sequences(): ReadonlyMap<string, Part> {
    if (this.#unlisted.length > 0) {
      for (const entry of this.#unlisted) this.listed.set(entry.key, entry.part as Part);
      this.#unlisted = [];
    }
    return this.listed;
  }

  /** The texts and lists outside packed keys, which include all that have an engine. */
  get unpackedSequences(): Iterable<Part> {
    return Map.prototype.values.call(this.sequences);
  }

  protected get sequenceCount(): number {
    return this.listed.size + this.#unlisted.length;
  }

  /** The part at a key. Throws if the key is not a path, or if the schema has no part there. */
  at(key: string): Entry {
    return partAt(this.top, key);
  }

  putSequence(entry: Entry, part: Part, key?: string): void {
    const place = entry.attached();
    place.part = part;
    if (key === undefined) this.#unlisted.push(place);
    else this.listed.set(key, part);
  }

  protected clearSequences(): void {
    for (const key of this.sequences.keys()) this.at(key).part = undefined;
    this.listed.clear();
    latticePlugin.provided?.dropEmpty(this.top);
  }

  /** The content at an entry, as plain data. */
  value(entry: Entry): unknown {
    return plainValue(entry.current());
  }
}

/** The present keys of a record, sorted. */
export function keysOf(record: Entry): string[] {
  return entriesOf(record).map(({ name }) => name as string);
}

/** The entries of the present keys, sorted. Packed keys stay packed. */
function entriesOf(record: Entry): (Entry | PackedKey)[] {
  const { keys, shape } = record;
  if (keys === undefined) return [];
  const there: (Entry | PackedKey)[] = [];
  let isSorted = true;
  for (const entry of storedKeys(record)) {
    if (!(isPacked(entry) ? entry.plain !== NOT_THERE : isThere(entry))) continue;
    // The keys of a decoded document are already sorted.
    if (there.length > 0 && there[there.length - 1]!.name >= entry.name) isSorted = false;
    there.push(entry);
  }
  // If a removed key has no texts or lists and no hidden content, it need not be stored.
  if (there.length < keys.size && !shape.values!.holdsSequences) dropEmpty(record);
  return isSorted ? there : there.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Whether an entry is an item of a `removeWinsRecord` or `listOf`. Without its presence mark, its content is hidden. */
export function needsMark(entry: Entry): boolean {
  return entry.isKey && (entry.above!.shape.schema as RecordSchema<Schema>).removeWins === true;
}

/** Whether a record key is present: it has a presence mark, or there is visible content under it, which takes a search. */
export function isThere(entry: Entry): boolean {
  const { madeMark } = entry;
  return (madeMark !== undefined && !isBottom(madeMark)) || (!needsMark(entry) && isSeen(entry));
}

/** The missing presence marks that a write to a part sets, outermost first. */
export function marksOf(part: Entry): readonly Entry[] {
  const marks: Entry[] = [];
  for (let at: Entry | undefined = part; at !== undefined; at = at.above) {
    if (needsMark(at)) break;
    if (at.isKey && !isThere(at)) marks.unshift(at.mark);
  }
  return marks;
}

/** Whether `like` returns true for any part at or below an entry, including presence marks. */
function holds(entry: Entry, like: (entry: Entry) => boolean, isOrdered = false): boolean {
  const { shape, fields, keys } = entry;
  if (shape.isPart) return like(entry);
  if (fields !== undefined) {
    for (const field of fields) if (field !== undefined && holds(field, like, isOrdered)) return true;
  } else if (keys !== undefined)
    for (const below of isOrdered ? inKeyOrder(keys) : keys.values())
      if ((below.madeMark !== undefined && like(below.madeMark)) || holds(below, like, isOrdered))
        return true;
  return false;
}

/** All parts at and below an entry that were ever written to. Includes presence marks, except the entry's own mark. */
export function partsOf(entry: Entry): Entry[] {
  const found: Entry[] = [];
  const collect = (part: Entry): boolean => {
    found.push(part);
    return false;
  };
  holds(entry, collect, true);
  return found;
}

/** The lattices with content, except those of packed keys, in no particular order. */
export function unpackedLattices(entry: Entry, found: Entry[] = []): Entry[] {
  if (entry.shape.leaf !== undefined && !isBottom(entry)) found.push(entry);
  if (entry.madeMark !== undefined) unpackedLattices(entry.madeMark, found);
  if (entry.keys ?? entry.fields)
    for (const below of entry.fields ?? storedKeys(entry))
      if (below && !isPacked(below)) unpackedLattices(below, found);
  return found;
}

function isSeen(entry: Entry): boolean {
  const { shape, fields, keys } = entry;
  if (shape.isPart) return shape.leaf === undefined ? (entry.part?.length ?? 0) > 0 : !isEmpty(entry);
  // A concurrent write into a removed item of a `listOf` brings back the plain record key above, but not the item.
  const isInList = entry.above?.shape.isList;
  for (const below of keys?.values() ?? []) if (isThere(below) || (isInList && isSeen(below))) return true;
  return fields?.some((field) => field !== undefined && !field.isHidden && isSeen(field)) === true;
}

/** Whether a part has content, visible or hidden, or was emptied by the current transaction. */
export function isInUse(entry: Entry): boolean {
  if (entry.delta !== undefined) return true;
  return entry.shape.leaf === undefined ? entry.part !== undefined : !isBottom(entry);
}

/** Removes record keys without any content, visible or hidden. Returns the number of entries that remain. */
export function dropEmpty(entry: Entry, isKept: (part: Entry) => boolean = isInUse): number {
  let size = 1;
  const before = entry.keys?.size ?? 0;
  for (const field of entry.fields ?? []) if (field !== undefined) size += dropEmpty(field, isKept);
  for (const below of storedKeys(entry)) {
    // A packed key has content.
    if (isPacked(below)) continue;
    const inside = dropEmpty(below, isKept);
    if ((below.madeMark !== undefined && isKept(below.madeMark)) || holds(below, isKept)) size += inside;
    else entry.drop(below.name as string);
  }
  // Each update takes a new iterator, which would have to skip the deleted keys.
  if (before - (entry.keys?.size ?? 0) > 64 && !(entry.keys instanceof PackedKeys))
    entry.keys = new Map(entry.keys);
  return size;
}

export function plainValue(entry: Entry): unknown {
  const { shape, part } = entry;
  if (shape.leaf !== undefined) return shape.leaf.value(opened(entry));
  if (shape.sequence !== undefined) return part?.value() ?? (shape.sequence.kind === "text" ? "" : []);
  if (shape.isList || shape.values !== undefined) return latticePlugin.required.recordValue(entry);
  const values: Record<string, unknown> = {};
  for (let at = 0; at < shape.names.length; at++) put(values, shape.names[at]!, plainValue(entry.field(at)));
  return values;
}

/** The value of a record, or of a list of nested values. */
export function recordValue(entry: Entry): unknown {
  if (entry.shape.isList) {
    const items = entry.field(entry.shape.numberOf("items")!);
    return idsOf(entry).map((id) => keyValue(presentPacked(items, id) ?? items.under(id)));
  }
  const values: Record<string, unknown> = {};
  for (const below of entriesOf(entry)) put(values, below.name as string, keyValue(below));
  return values;
}

function keyValue(key: Entry | PackedKey): unknown {
  return isPacked(key) ? copied(key.plain) : plainValue(key);
}

/** Whether a record has a key. A packed key stays packed. */
export function hasKey(record: Entry, name: string): boolean {
  const key: Entry | PackedKey | undefined = record.keys && Map.prototype.get.call(record.keys, name);
  return key !== undefined && (isPacked(key) ? key.plain !== NOT_THERE : isThere(key));
}

/** The ids of a list's items, each at its first place. ShownOrder keeps the same result up to date. */
export function idsOf(list: Entry): string[] {
  const { part } = list.field(list.shape.numberOf("order")!);
  const items = list.field(list.shape.numberOf("items")!);
  return [...new Set(part?.value() as readonly string[] | undefined)].filter((id) => hasKey(items, id));
}

/** Sets a property, including one named `__proto__`. */
function put(values: Record<string, unknown>, name: string, value: unknown): void {
  if (name !== "__proto__") values[name] = value;
  else Object.defineProperty(values, name, { value, configurable: true, enumerable: true, writable: true });
}
