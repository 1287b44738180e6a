import type { Reader } from "../../bytes/reader.ts";
import { getOrCreate } from "../../collections.ts";
import { isThere, plainValue } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import { Entry } from "../entries/entry.ts";
import { isObject, NOT_THERE } from "../entries/packed-keys.ts";
import { checkStore } from "../lattices/lattices.ts";
import type { Kinds } from "../schema/kinds.ts";
import { isCustom } from "../schema/signature.ts";
import type { Packing, Pattern } from "./packing.ts";
import type { PartsSink } from "./parts.ts";

/** A record with fewer keys would save less memory than its Packing takes. */
const PACKED_KEYS_MIN = 32;
/** Reading a larger key twice would take longer than packing saves. */
const KEY_BYTES_MAX = 1 << 13;
/** A packed key keeps both its bytes and its value. With more bytes for each part, its entries take less memory. */
const PART_BYTES_MAX = 256;

/**
 * Takes the parts of a document at the load. Each key of an outermost record is read into the same spare entries. If the
 * key stays packed, only its bytes and its plain value are kept. Otherwise, the spare entries become its own.
 */
export class Packer implements PartsSink {
  /** All texts and lists, in the order of the file. Those of packed keys serve only to check the history. */
  readonly parts: SequencePart[] = [];
  readonly packing: Packing;
  readonly #keysMin: number;
  readonly #patterns = new Map<Entry, Pattern>();
  #nonEmpty = 0;
  #spare: Entry | undefined;
  /** About the key that is being read into the spare entries. */
  #isInKey = false;
  #mayPack = false;
  #uses: { count: number }[] = [];
  #stores: unknown[] | undefined;

  constructor(packing: Packing) {
    this.packing = packing;
    this.#keysMin = packing.contents.packsFrom ?? PACKED_KEYS_MIN;
  }

  key(reader: Reader, record: Entry, name: string, kinds: Kinds, count: number): void {
    const packing = this.packing;
    const found = this.#uses.length;
    if (this.#isInKey) {
      packing.reader.readKey(reader, record.attach(name), kinds, this);
      // `encode` omits a key without content.
      this.#mayPack &&= this.#uses.length > found;
      return;
    }
    const { parts } = this;
    const start = reader.at;
    const key = this.#spareFor(record, name);
    const partsBefore = parts.length;
    this.#uses = [];
    this.#stores = undefined as unknown[] | undefined;
    this.#isInKey = true;
    this.#mayPack = count >= this.#keysMin;
    packing.reader.readKey(reader, key, kinds, this);
    this.#isInKey = false;
    const size = reader.at - start;
    if (this.#mayPack && size <= Math.min(KEY_BYTES_MAX, PART_BYTES_MAX * this.#uses.length)) {
      for (const use of this.#uses) use.count++;
      const codes = new Array<number>(size);
      reader.copy(start, codes);
      const bytes = String.fromCharCode(...codes);
      const plain = isThere(key) ? plainValue(key) : NOT_THERE;
      packing.add(record, kinds, { name, bytes, stores: this.#stores?.slice(), plain });
      packing.partCount += parts.length - partsBefore;
    } else {
      this.#spare = undefined;
      key.attached();
      for (const part of parts.slice(partsBefore)) packing.contents.adopt(part, part.key);
    }
  }

  lattice(entry: Entry, store: unknown, kinds: Kinds): void {
    const { shape, context } = entry;
    entry.store = checkStore(entry, store, context);
    if (!this.#isInKey) return;
    if (sharesObjects(entry)) {
      this.#stores ??= [];
      this.#stores[this.#uses.length] = store;
    }
    this.#note(entry, kinds, !shape.dots!.isBottom(store) && !isCustom(shape.signature));
  }

  sequence(part: SequencePart, kinds: Kinds): void {
    const { contents, patterns, names } = this.packing;
    const { entry } = part;
    // The parts of this key are not yet listed.
    contents.admitParts(this.#isInKey ? 1 + this.parts.length - contents.listed.size : 1, 0);
    if (part.length > 0) contents.admitNonEmpty(++this.#nonEmpty);
    this.parts.push(part);
    patterns.push(this.#isInKey ? this.#patternOf(entry) : entry.path);
    names.push(this.#isInKey ? this.#spare!.name : "");
    // Other texts and lists were replayed, which takes too long to do twice.
    const isCheap = part.schema.kind === "text" || part.emptied !== undefined;
    entry.part = part;
    if (this.#isInKey) this.#note(entry, kinds, isCheap && part.hasHistory);
    else contents.adopt(part, part.key);
  }

  #patternOf(entry: Entry): Pattern {
    return getOrCreate(this.#patterns, entry, () =>
      (entry.path as Pattern).with(this.#spare!.path.length - 1, null),
    );
  }

  #note(entry: Entry, kinds: Kinds, mayPack: boolean): void {
    this.#mayPack &&= mayPack;
    const { uses } = this.packing;
    this.#uses.push(uses.get(kinds) ?? uses.set(kinds, { entry: blank(entry), count: 0 }).get(kinds)!);
  }

  #spareFor(record: Entry, name: string): Entry {
    if (this.#spare?.above !== record) this.#spare = new Entry(record, name, record.shape.values!);
    // An entry remembers its key, so only errors may ask the spare entries for theirs.
    (this.#spare as { name: string }).name = name;
    empty(this.#spare);
    return this.#spare;
  }
}

/** An entry at the same place of the schema, without content and without the names of record keys. */
function blank(entry: Entry): Entry {
  return entry.above ? new Entry(blank(entry.above), entry.isKey ? "" : entry.name, entry.shape) : entry;
}

function empty(entry: Entry): void {
  const { fields, madeMark } = entry;
  entry.store = entry.part = entry.keys = undefined;
  if (madeMark !== undefined) madeMark.store = undefined;
  if (fields !== undefined) for (const field of fields) if (field !== undefined) empty(field);
}

/** Whether a register holds an object. Readers get that object itself, so unpacking must not create another. */
function sharesObjects({ shape, store }: Entry): boolean {
  if (shape.leaf!.codec === undefined || !Array.isArray(store)) return false;
  const isStamped = shape.schema.kind === "lwwRegister";
  for (const { value } of store) if (isObject(isStamped ? value.value : value)) return true;
  return false;
}
