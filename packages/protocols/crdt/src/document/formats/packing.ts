import { LazyMap } from "../../lazy-map.ts";
import type { Contents } from "../contents/contents.ts";
import { unpackedLattices } from "../contents/reading.ts";
import type { PartChange, SequencePart } from "../contents/sequences.ts";
import { Entry, isBefore } from "../entries/entry.ts";
import { isPacked, NOT_THERE, type PackedKey, PackedKeys, storedKeys } from "../entries/packed-keys.ts";
import { changesOf } from "../events.ts";
import type { Kinds } from "../schema/kinds.ts";
import type { PartsReader, PartsSink } from "./parts.ts";

/** Where the bytes of a packed key seem to end. The load has checked its counts, against the whole rest of the file. */
const FAR_END = 1 << 29;

/** A path in which null stands for the name of the outermost record key. */
export type Pattern = readonly (string | 0 | null)[];

/** Unpacks the keys of a loaded document. It does not hold their content, which a deletion must free. */
export class Packing {
  /** The number of keys, and of their texts and lists, that are still packed. */
  count = 0;
  partCount = 0;
  /** For each text and list of the file. Their keys would take far more time and memory. */
  readonly patterns: Pattern[] = [];
  readonly names: (string | 0)[] = [];
  /** How many packed parts have some kinds, and a blank entry with those kinds. */
  readonly uses: Map<Kinds, { readonly entry: Entry; count: number }> = new Map();
  readonly #records = new Map<Entry, Kinds>();
  readonly contents: Contents;
  readonly reader: PartsReader;

  constructor(contents: Contents, reader: PartsReader) {
    this.contents = contents;
    this.reader = reader;
  }

  add(record: Entry, kinds: Kinds, key: PackedKey): void {
    if (this.count++ === 0) this.contents.listed = new PackedSequences(this);
    if (!this.#records.has(record)) record.keys = new PackedKeys(record, this);
    this.#records.set(record, kinds);
    record.keys!.set(key.name, key as never);
  }

  unpack(record: Entry, key: PackedKey): Entry {
    const entry = new Entry(record, key.name, record.shape.values!);
    record.keys!.set(key.name, entry);
    this.count--;
    return this.detached(record, key, entry.attached(), (kinds, part) => {
      this.uses.get(kinds)!.count--;
      if (part === undefined) return;
      this.partCount--;
      this.contents.adopt(part, part.key);
    });
  }

  unpackAll(): void {
    for (const { keys } of this.#records.keys()) if (keys instanceof PackedKeys) keys.unpackAll();
  }

  /** Reads a key into entries, by default into new ones that the record does not store. */
  detached(
    record: Entry,
    key: PackedKey,
    entry: Entry = new Entry(record, key.name, record.shape.values!),
    found?: (kinds: Kinds, part: SequencePart | undefined) => void,
  ): Entry {
    let number = 0;
    const sink: PartsSink = {
      key: (reader, record, name, kinds) => this.reader.readKey(reader, record.attach(name), kinds, sink),
      lattice(entry, store, kinds) {
        entry.store = key.stores?.[number++] ?? store;
        found?.(kinds, undefined);
      },
      sequence(part, kinds) {
        number++;
        part.entry.part = part;
        found?.(kinds, part);
      },
    };
    const bytes = new Uint8Array(key.bytes.length);
    for (let at = 0; at < bytes.length; at++) bytes[at] = key.bytes.charCodeAt(at);
    this.reader.readKey(this.reader.readerOf(bytes, FAR_END), entry, this.#records.get(record)!, sink);
    return entry;
  }

  /** The keys of the file's texts and lists, in order. Unpacks nothing. */
  partKeys(): string[] {
    return this.patterns.map((pattern, at) => JSON.stringify(pattern.map((step) => step ?? this.names[at])));
  }

  /** Returns a function that lists the present content as changes, also after later edits; undefined if there may be none. */
  changes(): (() => readonly unknown[]) | undefined {
    const { contents } = this;
    const shown = [...this.#records.keys()].filter((record) => !record.isHidden);
    const packed = shown.map((record) => ({ record, keys: [...storedKeys(record)].filter(isPacked) }));
    if (!packed.some(({ keys }) => keys.some(({ plain }) => plain !== NOT_THERE))) return undefined;
    const filled = new Map<string, [SequencePart, PartChange]>();
    const note = (part: SequencePart | undefined): void => {
      if (part?.length && !part.entry.isHidden) filled.set(part.key, [part, part.inserted]);
    };
    for (const part of contents.unpackedSequences) note(part);
    const lattices = unpackedLattices(contents.top);
    return () => {
      for (const { record, keys } of packed)
        for (const key of keys)
          unpackedLattices(
            this.detached(record, key, undefined, (_, part) => note(part)),
            lattices,
          );
      const sorted = lattices.filter((entry) => !entry.isHidden).sort((a, b) => (isBefore(a, b) ? -1 : 1));
      // The change of a lattice shows its current value.
      return changesOf(
        this.partKeys().flatMap((key) => (filled.has(key) ? [filled.get(key)!] : [])),
        sorted.map(({ key }) => contents.at(key)),
      );
    };
  }
}

/** The texts and lists of a document with packed keys. It stores only the unpacked ones, because even their keys cost memory. */
class PackedSequences extends LazyMap<SequencePart> {
  #packing: Packing | undefined;

  constructor(packing: Packing) {
    super(packing.contents.sequences);
    this.#packing = packing.contents.packing = packing;
  }

  override get size(): number {
    return super.size + (this.#packing?.partCount ?? 0);
  }

  override get(key: string): SequencePart | undefined {
    const known = super.get(key);
    if (known !== undefined || !this.#packing?.partCount) return known;
    try {
      this.#packing.contents.at(key);
    } catch {
      // An update may have any key. Its reader reports an invalid one.
    }
    return super.get(key);
  }

  override keys(): MapIterator<string> {
    this.unpackAll();
    return super.keys();
  }

  /** Also restores the order of the file, which events and differences follow. */
  unpackAll(): void {
    const packing = this.#packing;
    if (packing === undefined) return;
    packing.unpackAll();
    this.#packing = packing.contents.packing = undefined;
    const all = new Map(this.stored());
    this.clear();
    for (const key of packing.partKeys()) this.set(key, all.get(key)!);
    for (const [key, part] of all) this.set(key, part);
  }
}
