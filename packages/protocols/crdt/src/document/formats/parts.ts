/**
 * The parts of a stored document, as a tree that follows its kinds.
 *
 * Layout: a table of ids, then the root. A map is its fields, in the order of the kinds. A record is the number of its keys, and
 * each key with its presence mark and its value. A lattice is its store. A text or list is ABSENT; or ENCODED and its own format
 * with numbers for ids and without a checksum; or, for a single insertion, FIRST plus the writer's number, and the text.
 */

import type { ReadonlyCausalContext } from "@coterie/clocks";
import { readName, writeName } from "../../bytes/names.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError } from "../../errors.ts";
import { DOCUMENT, DOCUMENT_FORMAT, WITH_HISTORY } from "../../sequence/formats/document.ts";
import type { SequenceOptions } from "../../sequence/options.ts";
import type { Contents } from "../contents/contents.ts";
import { decodedPart, insertedPart, kindOf, type SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import { isPacked, type PackedKey, storedKeys } from "../entries/packed-keys.ts";
import { Feature } from "../feature.ts";
import { checkStore, isBottom } from "../lattices/lattices.ts";
import { localName } from "../schema/hidden-fields.ts";
import { addKinds, bareKinds, type Kinds } from "../schema/kinds.ts";
import type { SequenceSchema } from "../schema/schema.ts";
import { isMap } from "../schema/signature.ts";
import { codecFor, dotsFor, type Layout } from "../schema/stored-codecs.ts";
import type { DeletedParts } from "./deleted-parts.ts";
import { readIds, useIds, writeWithIds } from "./head.ts";

/** Only programs with records have deleted items. */
export const deletedParts: Feature<typeof DeletedParts> = new Feature();

/** Also the encoding of every empty store. */
const ABSENT = 0;
const ENCODED = 1;
const FIRST = 2;

/** Whether a part has anything to store. */
function isUsed(entry: Entry): boolean {
  return entry.shape.dots ? !isBottom(entry) : (entry.part as SequencePart | undefined)?.hasHistory === true;
}

/** Whether any part at or below an entry has anything to store. */
function holdsUsed(entry: Entry | PackedKey): boolean {
  if (isPacked(entry)) return true;
  if (entry.madeMark !== undefined && !isBottom(entry.madeMark)) return true;
  if (entry.shape.isPart) return isUsed(entry);
  for (const below of entry.fields ?? storedKeys(entry)) if (below && holdsUsed(below)) return true;
  return false;
}

/** Adds the fields below an entry that have anything to store. Most values of a record have no further ones. */
function addUsed(entry: Entry, kinds: Kinds): void {
  const { fields, shape } = entry;
  if (entry.keys && isMap(shape.signature))
    for (const key of storedKeys(entry)) if (!isPacked(key)) addUsed(key, kinds);
  for (let slot = 0; fields && slot < fields.length; slot++) {
    const field = fields[slot];
    if (field === undefined) continue;
    const name = shape.storedNames[slot]!;
    const { signature } = shape.fields[slot]!;
    if (!kinds.fields.has(name) && holdsUsed(field)) kinds.fields.set(name, bareKinds(signature));
    if (isMap(signature) && kinds.fields.has(name)) addUsed(field, kinds.fields.get(name)!);
  }
}

/** The fields that have anything to store. */
export function kindsInUse({ top, packing }: Contents): Kinds {
  const kinds = bareKinds(top.shape.signature);
  addUsed(top, kinds);
  for (const { entry, count } of packing?.uses.values() ?? []) if (count > 0) addKinds(kinds, entry);
  return kinds;
}

/** Returns the number of each text and list, from 1. */
export function writeParts(
  out: Writer,
  contents: Contents,
  kinds: Kinds,
  history: boolean,
): Map<string, number> {
  const numbers = new Map<string, number>();
  const slots = new Slots();
  const write = (writer: Writer, entry: Entry, kinds: Kinds): void => {
    const { shape } = entry;
    if (shape.values !== undefined) {
      const names: string[] = [];
      for (const key of storedKeys(entry)) if (holdsUsed(key)) names.push(key.name as string);
      writer.uint(names.length);
      for (const name of names.sort()) {
        writeName(writer, name);
        const stored: Entry | PackedKey = Map.prototype.get.call(entry.keys, name);
        const key = isPacked(stored) ? contents.packing!.detached(entry, stored) : stored;
        write(writer, key.mark, kinds);
        write(writer, key, kinds);
      }
    } else if (!shape.isPart)
      for (const { slot, inner } of slots.of(entry, kinds)) {
        const field = entry.fields?.[slot];
        if (field === undefined && shape.fields[slot]!.isPart) writer.byte(ABSENT);
        else write(writer, field ?? entry.field(slot), inner);
      }
    else if (!isUsed(entry)) writer.byte(ABSENT);
    else if (shape.dots !== undefined) shape.dots.write(writer, entry.store);
    else {
      const part = entry.part as SequencePart;
      numbers.set(part.key, numbers.size + 1);
      writeSequence(writer, part, history);
    }
  };
  writeWithIds(out, (writer) => write(writer, contents.top, kinds));
  return numbers;
}

function writeSequence(writer: Writer, part: SequencePart, history: boolean): void {
  if (part.emptied !== undefined && !history) {
    writer.byte(ENCODED);
    part.emptied.write(writer);
    return;
  }
  const first = part.firstInsertion();
  if (first !== undefined) {
    writer.uint(FIRST + writer.numberOf!(first.writer));
    writer.text(first.text);
    return;
  }
  writer.byte(ENCODED);
  if (part.isOpen) {
    part.engine.write(writer, history || !part.engine.content.plain);
    return;
  }
  const stored = part.encode({ history });
  const reader = new Reader(stored, 2, stored.length - 4);
  copyHead(reader, writer);
  writer.block(reader.raw(reader.left));
}

/** Copies the tag, the flags and the ids of a text or list. Each side has its own way to write an id. */
function copyHead(reader: Reader, writer: Writer): void {
  writer.byte(reader.byte());
  writer.byte(reader.byte());
  const count = reader.count();
  writer.uint(count);
  for (let left = count; left > 0; left--) writer.id(reader.id());
}

/** Takes what a PartsReader finds. */
export interface PartsSink {
  /** Must read the key, with `readKey`. The record has `count` keys. */
  key(reader: Reader, record: Entry, name: string, kinds: Kinds, count: number): void;
  lattice(entry: Entry, store: unknown, kinds: Kinds): void;
  sequence(part: SequencePart, kinds: Kinds): void;
}

/** Lists the parts of a file, without storing anything in their entries. */
export class PartsCollector implements PartsSink {
  /** All texts and lists, in the order of the file. */
  readonly parts: SequencePart[] = [];
  readonly stores: [Entry, unknown][] = [];
  readonly #reader: PartsReader;
  readonly #context: ReadonlyCausalContext | undefined;
  readonly #contents: Contents;
  #nonEmpty = 0;

  constructor(contents: Contents, reader: PartsReader, context: ReadonlyCausalContext | undefined) {
    this.#contents = contents;
    this.#reader = reader;
    this.#context = context;
  }

  key(reader: Reader, record: Entry, name: string, kinds: Kinds): void {
    this.#reader.readKey(reader, record.under(name), kinds, this);
  }

  lattice(entry: Entry, store: unknown): void {
    this.stores.push([entry, checkStore(entry, store, this.#context!)]);
  }

  sequence(part: SequencePart): void {
    if (part.length > 0) this.#contents.admitNonEmpty(++this.#nonEmpty);
    this.parts.push(part);
  }
}

/** The local number of each field of some kinds. */
class Slots {
  readonly #known = new Map<Kinds, { readonly slot: number; readonly inner: Kinds }[]>();

  of({ shape }: Entry, kinds: Kinds): readonly { readonly slot: number; readonly inner: Kinds }[] {
    let slots = this.#known.get(kinds);
    if (slots !== undefined) return slots;
    slots = [...kinds.fields].map(([name, inner]) => {
      const own = shape.slotOf(name);
      const isOwn = own !== undefined && shape.fields[own]!.signature === inner.signature;
      return { slot: isOwn ? own : shape.slotOf(localName(shape, name, inner.signature))!, inner };
    });
    this.#known.set(kinds, slots);
    return slots;
  }
}

/** Reads the parts of one document, both at the load and when a key is unpacked. The entries must have their hidden fields. */
export class PartsReader {
  readonly #ids: readonly string[];
  readonly #options: SequenceOptions;
  readonly #deleted: DeletedParts | undefined;
  readonly #slots = new Slots();
  /** Whether a record key above has no presence mark. Parts elsewhere are rarely empty, so they are not examined twice. */
  #isDeleted = false;

  constructor(reader: Reader, options: SequenceOptions) {
    this.#ids = readIds(reader);
    this.#options = options;
    this.#deleted = deletedParts.provided && new deletedParts.provided(options);
  }

  readerOf(bytes: Uint8Array, end?: number): Reader {
    const reader = new Reader(bytes, 0, end);
    useIds(reader, this.#ids);
    return reader;
  }

  read(reader: Reader, entry: Entry, kinds: Kinds, sink: PartsSink): void {
    const { shape } = entry;
    if (shape.values !== undefined) this.#readRecord(reader, entry, kinds, sink);
    else if (!shape.isPart)
      for (const { slot, inner } of this.#slots.of(entry, kinds))
        this.read(reader, entry.field(slot), inner, sink);
    else if (reader.peek() === ABSENT) reader.byte();
    else if (shape.dots !== undefined)
      sink.lattice(entry, dotsFor(shape, kinds.signature).read(reader), kinds);
    else sink.sequence(this.#readSequence(reader, entry, kinds.signature), kinds);
  }

  readKey(reader: Reader, key: Entry, kinds: Kinds, sink: PartsSink): void {
    const outer = this.#isDeleted;
    this.#isDeleted ||= reader.peek() === ABSENT;
    this.read(reader, key.mark, kinds, sink);
    this.read(reader, key, kinds, sink);
    this.#isDeleted = outer;
  }

  #readRecord(reader: Reader, record: Entry, kinds: Kinds, sink: PartsSink): void {
    let before: string | undefined;
    const count = reader.count(2);
    for (let left = count; left > 0; left--) {
      const name = readName(reader);
      if (before !== undefined && before >= name) throw new CorruptBytesError("keys are not sorted");
      before = name;
      sink.key(reader, record, name, kinds, count);
    }
  }

  #readSequence(reader: Reader, entry: Entry, layout: Layout): SequencePart {
    const head = reader.uint();
    if (head !== ENCODED) {
      const writer = reader.ids![head - FIRST];
      const part = writer && insertedPart(entry, { text: reader.text(), writer }, this.#options);
      if (part) return part;
      throw new CorruptBytesError(`the text at ${entry.key} is invalid`);
    }
    const emptied =
      this.#isDeleted && !codecFor(entry.shape, layout) ? this.#deleted?.read(entry, reader) : undefined;
    if (emptied !== undefined) return emptied;
    const writer = new Writer();
    writer.byte(DOCUMENT);
    writer.byte(DOCUMENT_FORMAT);
    copyHead(reader, writer);
    writer.raw(reader.block());
    return storedPart(entry, writer.sealed(), layout, this.#options);
  }
}

const FLAGS_AT = 3;

/** Decodes a text or list in its own format. */
export function storedPart(
  entry: Entry,
  bytes: Uint8Array,
  layout: Layout,
  options: SequenceOptions,
): SequencePart {
  const codec = codecFor(entry.shape, layout);
  if (codec === undefined || entry.shape.sequence === undefined) return decodedPart(entry, bytes, options);
  const schema = { ...entry.shape.sequence, codec } as SequenceSchema;
  const history = (bytes[FLAGS_AT]! & WITH_HISTORY) !== 0;
  return decodedPart(entry, kindOf(schema).decoded(schema, bytes, options).encode({ history }), options);
}
