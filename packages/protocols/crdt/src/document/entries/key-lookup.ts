import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import type { OrderedLookup } from "../../kernel/ordered-lookup.ts";
import { Feature } from "../feature.ts";
import type { Entry } from "./entry.ts";

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const BRACKET = 0x5d;

/** Only programs with records need this class. */
export const recordLookup: Feature<typeof OrderedLookup> = new Feature();

/** Bytes of 1.x have a part that this document's schema lacks, and do not describe it. */
export class UnknownPartError extends InvalidUpdateError {
  constructor(where: string, options?: ErrorOptions) {
    super(
      `this document's schema lacks ${where}. Open the data once with a schema that has that field`,
      options,
    );
  }
}

/**
 * Finds parts by their encoded keys. The keys are sorted, so most of them share a prefix with the previous key. The prefix is
 * decoded only once.
 */
export class KeyLookup {
  readonly #top: Entry;
  readonly #attaches: boolean;
  /** The entry above the last part found. */
  protected above: Entry;
  /** The first record on the path, whose keys are looked up in order. */
  #record: Entry | undefined;
  #isFilled = false;
  protected inRecord: OrderedLookup<string, Entry> | undefined;

  /** If `attaches` is true, all entries that are found are stored in their records, because they will be written to. */
  constructor(top: Entry, attaches = false) {
    this.#top = top;
    this.above = top;
    this.#attaches = attaches;
  }

  /**
   * Finds the part at a key. Throws CorruptBytesError if the key is not a path, and InvalidUpdateError if the schema has no
   * part there.
   */
  at(key: string): Entry {
    let above = this.above;
    const next = this.next;
    if (next !== undefined && key.startsWith(next.stem)) {
      this.inRecord!.step();
      above = next;
    } else while (above.above !== undefined && !key.startsWith(above.stem)) above = above.above;
    let from = above.stem.length;
    const field = fieldAt(above, key, from);
    if (field !== undefined) return this.#found(field);
    while (key.charCodeAt(from) === QUOTE) {
      const end = key.indexOf('"', from + 1);
      const name = key.slice(from + 1, end);
      const next = isPlain(name) ? this.#below(above, name) : undefined;
      const after = key.charCodeAt(end + 1);
      if (next === undefined) break;
      if (after === BRACKET && end === key.length - 2 && next.shape.isPart) return this.#found(next);
      if (after !== COMMA) break;
      above = next;
      from = end + 2;
    }
    const isMark = from === key.length - 2 && key.endsWith("0]") && above.isKey;
    return isMark ? this.#found(above.mark) : this.#find(key);
  }

  /** The next entry of the record whose keys are looked up in order. */
  protected get next(): Entry | undefined {
    const { above } = this.above;
    return above === undefined || above !== this.#record ? undefined : this.inRecord?.next;
  }

  #below(entry: Entry, name: string): Entry | undefined {
    if (entry.shape.values === undefined) return below(entry, name);
    // Ordered lookup does not help with a single part, or while the record is being filled. It would unpack all packed keys.
    if (this.#record === undefined) {
      this.#record = entry;
      this.#isFilled = entry.keys?.constructor === Map;
    } else if (entry === this.#record && this.#isFilled)
      this.inRecord ??= new recordLookup.required(entry.keys!);
    const known = entry === this.#record ? this.inRecord?.get(name) : undefined;
    return known ?? (this.#attaches ? entry.attach(name) : entry.under(name));
  }

  #found(part: Entry): Entry {
    this.above = part.above!;
    return part;
  }

  /** Finds the part for any key, or throws the appropriate error. */
  #find(key: string): Entry {
    let at = this.#top;
    for (const name of namesOf(key)) {
      const next = name === 0 ? below(at, name) : this.#below(at, name);
      if (next === undefined) throw new UnknownPartError(key);
      at = next;
    }
    // The schema has a map or record at this key, so the key cannot belong to a field that was added in a newer schema.
    if (!at.shape.isPart) throw new InvalidUpdateError(`this document's schema has no part at ${key}`);
    this.above = at.above ?? at;
    return at;
  }
}

/** The field of a map whose name is the part of the key from `from` on. */
function fieldAt(above: Entry, key: string, from: number): Entry | undefined {
  const { ends, fields } = above.shape;
  for (let number = 0; number < ends.length; number++) {
    const end = ends[number]!;
    if (end.length === key.length - from && key.endsWith(end))
      return fields[number]!.isPart ? above.field(number) : undefined;
  }
  return undefined;
}

/** Whether the JSON text of a name is certain to be the name itself in quotes, without escapes. */
function isPlain(name: string): boolean {
  for (let at = 0; at < name.length; at++) {
    const unit = name.charCodeAt(at);
    if (unit < 0x20 || unit === BACKSLASH || (unit & 0xf800) === 0xd800) return false;
  }
  return true;
}

/** The entry with this name directly below an entry; undefined if the schema has none. */
export function below(entry: Entry, name: string | 0): Entry | undefined {
  if (name === 0) return entry.isKey ? entry.mark : undefined;
  if (entry.shape.values !== undefined) return entry.under(name);
  const number = entry.shape.slotOf(name);
  return number === undefined ? undefined : entry.field(number);
}

export function namesOf(key: string): readonly (string | 0)[] {
  let path: unknown;
  try {
    path = JSON.parse(key);
  } catch (cause) {
    throw new CorruptBytesError("a path is invalid", { cause });
  }
  const isPath =
    Array.isArray(path) &&
    path.every((part, at) => typeof part === "string" || (part === 0 && at === path.length - 1));
  if (!isPath || JSON.stringify(path) !== key) throw new CorruptBytesError("a path is invalid");
  return path as (string | 0)[];
}
