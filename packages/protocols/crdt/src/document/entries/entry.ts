import type { MutableCausalContext } from "@coterie/clocks";
import type { Causal } from "../../kernel/dot-store.ts";
import { Feature } from "../feature.ts";
import type { Path } from "../schema/schema.ts";
import type { Shape } from "../schema/shape.ts";

/** The shape of the presence marks of record keys. */
export const markShape: Feature<Shape> = new Feature();

/** The read-only side of a text or list. */
export interface ReadablePart {
  readonly length: number;
  value(): unknown;
}

/**
 * A position in the tree of a document, with its content. For a lattice, the entry itself is the state. Maps contain the
 * entries of their fields, and records contain the entries of their keys. An entry under a record key is stored (`attached`) at
 * the first write to it.
 */
export class Entry implements Causal<unknown> {
  readonly above: Entry | undefined;
  /** The field name or record key; 0 for the presence mark of the record key above. */
  readonly name: string | 0;
  shape: Shape;
  context: MutableCausalContext;
  /** The dot store of a lattice; undefined if it is empty. */
  store: unknown = undefined;
  /** The changes of the current transaction. */
  delta: Causal<unknown> | undefined = undefined;
  /** The text or list at this entry. */
  part: ReadablePart | undefined = undefined;
  /** The fields of a map, by number. */
  fields: (Entry | undefined)[] | undefined = undefined;
  /** The record keys under which something was written. After a load, iterating unpacks them: see PackedKeys. */
  keys: Map<string, Entry> | undefined = undefined;
  #mark: Entry | undefined = undefined;
  #stem: string | undefined = undefined;
  #end: string | undefined;
  /** Whether the record above stores this entry. */
  #isAttached = false;

  constructor(
    above: Entry | undefined,
    name: string | 0,
    shape: Shape,
    context: MutableCausalContext = above!.context,
    end?: string,
  ) {
    this.above = above;
    this.name = name;
    this.shape = shape;
    this.context = context;
    this.#end = end;
  }

  field(number: number): Entry {
    const { shape } = this;
    this.fields ??= new Array(shape.fields.length);
    let field = this.fields[number];
    if (field === undefined) {
      field = new Entry(
        this,
        shape.storedNames[number]!,
        shape.fields[number]!,
        this.context,
        shape.ends[number]!,
      );
      this.fields[number] = field;
    }
    return field;
  }

  under(key: string): Entry {
    return this.keys?.get(key) ?? new Entry(this, key, this.shape.values!);
  }

  /** Returns the entry under a record key, and adds it to the record if necessary. The record itself must already be stored. */
  attach(key: string): Entry {
    const known = this.keys?.get(key);
    if (known !== undefined) return known;
    return this.#store(key, new Entry(this, key, this.shape.values!));
  }

  #store(key: string, entry: Entry): Entry {
    this.keys ??= new Map();
    this.keys.set(key, entry);
    entry.#isAttached = true;
    entry.reshape(this.shape.values!);
    return entry;
  }

  get mark(): Entry {
    this.#mark ??= new Entry(this, 0, markShape.required);
    return this.#mark;
  }

  /** The presence mark, if it exists. */
  get madeMark(): Entry | undefined {
    return this.#mark;
  }

  /** Whether this entry is the value of a record key. */
  get isKey(): boolean {
    return this.name !== 0 && this.above?.shape.values !== undefined;
  }

  /** The entry that now has this path. If a record key was removed and added again, it has a new entry. */
  current(): Entry {
    const { above, name } = this;
    if (above === undefined) return this;
    const there = above.current();
    if (this.isKey) {
      if (this.#isAttached && there === above) return this;
      return there.keys?.get(name as string) ?? (there === above ? this : there.under(name as string));
    }
    if (there === above) return this;
    return name === 0 ? there.mark : there.field(there.shape.slotOf(name)!);
  }

  /** The entry that now has this path, stored in its record, for writing. */
  attached(): Entry {
    const { above, name } = this;
    if (above === undefined) return this;
    const there = above.attached();
    if (!this.isKey) {
      if (there === above) return this;
      return name === 0 ? there.mark : there.field(there.shape.slotOf(name)!);
    }
    if (this.#isAttached && there === above) return this;
    const entry = there === above ? (there.keys?.get(name as string) ?? this) : there.under(name as string);
    return there.#store(name as string, entry);
  }

  drop(key: string): void {
    const entry = this.keys!.get(key)!;
    this.keys!.delete(key);
    entry.#isAttached = false;
  }

  /** Whether the entry is in a field that this program's schema lacks. */
  get isHidden(): boolean {
    const { above, name } = this;
    if (above === undefined) return false;
    const { names, fields } = above.shape;
    return (
      (name !== 0 && fields.length > names.length && above.shape.numberOf(name) === undefined) ||
      above.isHidden
    );
  }

  /** Changes to a shape with more hidden fields. An entry that its record does not store follows when it is stored. */
  reshape(shape: Shape): void {
    if (shape === this.shape) return;
    this.shape = shape;
    for (const [at, field] of this.fields?.entries() ?? []) field?.reshape(shape.fields[at]!);
    for (const below of this.keys?.values() ?? []) below.reshape(shape.values!);
  }

  get top(): Entry {
    return this.above?.top ?? this;
  }

  get depth(): number {
    return this.above === undefined ? 0 : this.above.depth + 1;
  }

  /** The entry with the same path below another root, whose shape has all fields on that path. */
  within(top: Entry): Entry {
    const { above, name } = this;
    if (above === undefined) return top;
    const there = above.within(top);
    return name === 0 ? there.mark : this.isKey ? there.under(name) : there.field(there.shape.slotOf(name)!);
  }

  get path(): Path {
    const path: (string | 0)[] = [];
    for (let at: Entry = this; at.above !== undefined; at = at.above) path.push(at.name);
    return path.reverse();
  }

  /** The path as canonical text. */
  get key(): string {
    return this.above === undefined ? "[]" : this.above.stem + this.end;
  }

  /** The last part of the key, which follows the stem of the entry above. */
  get end(): string {
    this.#end ??= `${JSON.stringify(this.name)}]`;
    return this.#end;
  }

  /** The common prefix of the keys of all entries below. */
  get stem(): string {
    this.#stem ??= this.above === undefined ? "[" : `${this.above.stem}${this.end.slice(0, -1)},`;
    return this.#stem;
  }
}

/** Whether the key of `a` is before the key of `b`. Only the first names that differ are compared. */
export function isBefore(a: Entry, b: Entry): boolean {
  if (a.above === b.above) return a.end < b.end;
  let left = a;
  let right = b;
  const deeper = a.depth - b.depth;
  for (let steps = deeper; steps > 0; steps--) left = left.above!;
  for (let steps = deeper; steps < 0; steps++) right = right.above!;
  if (left === right) return deeper > 0;
  while (left.above !== right.above) {
    left = left.above!;
    right = right.above!;
  }
  // A record key that was removed and added again has several entries.
  return left.name === right.name ? a.key < b.key : left.end < right.end;
}

/** Whether two entries have the same path. A record key that was removed and added again has several entries. */
export function isSamePlace(a: Entry | undefined, b: Entry | undefined): boolean {
  return a === b || (a !== undefined && a.name === b?.name && isSamePlace(a.above, b.above));
}

/** Visits all parts at and below an entry. */
export function visit(entry: Entry, visitor: (entry: Entry) => void): void {
  visitAll(entry, visitor, (keys) => keys.values());
}

/**
 * Visits all parts at and below an entry, sorted by key. At a record key, the parts below it come first, then its presence
 * mark, and then its value if the value is itself a part.
 */
export function visitInOrder(entry: Entry, visitor: (entry: Entry) => void): void {
  visitAll(entry, visitor, inKeyOrder);
}

function visitAll(
  entry: Entry,
  visitor: (entry: Entry) => void,
  inside: (keys: ReadonlyMap<string, Entry>) => Iterable<Entry>,
): void {
  const { shape, fields, keys, madeMark } = entry;
  if (keys !== undefined) for (const below of inside(keys)) visitAll(below, visitor, inside);
  if (fields !== undefined)
    for (const number of shape.inOrder) {
      const field = fields[number];
      if (field !== undefined) visitAll(field, visitor, inside);
    }
  if (madeMark !== undefined) visitor(madeMark);
  if (shape.isPart) visitor(entry);
}

/** The order of a record's keys in memory depends on which of them were unpacked first. This order does not. */
export function inKeyOrder(keys: ReadonlyMap<string, Entry>): Entry[] {
  return [...keys.values()].sort((a, b) => (a.stem < b.stem ? -1 : 1));
}
