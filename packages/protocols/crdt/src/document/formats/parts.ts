/**
 * The parts of a stored document, as a tree that follows its kinds.
 *
 * Layout: a table of ids, then the root. A map is its fields, in the order of the kinds. A record is the number of its keys, and
 * each key with its presence mark and its value. A lattice is its store. A text or list is ABSENT; or ENCODED and its own format
 * with numbers for ids and without a checksum; or, for a single insertion, FIRST plus the writer's number, and the text.
 */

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
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import { checkStore, isBottom } from "../lattices/lattices.ts";
import { localName } from "../schema/hidden-fields.ts";
import { addKinds, bareKinds, type Kinds } from "../schema/kinds.ts";
import type { SequenceSchema } from "../schema/schema.ts";
import { codecFor, dotsFor, type Layout } from "../schema/stored-codecs.ts";
import type { DeletedParts } from "./deleted-parts.ts";
import { readIds, useIds, writeWithIds } from "./head.ts";

/** Also the encoding of every empty store. */
const ABSENT = 0;
const ENCODED = 1;
const FIRST = 2;

/** Whether a part has anything to store. */
function isUsed(entry: Entry): boolean {
  return entry.shape.dots ? !isBottom(entry) : (entry.part as SequencePart | undefined)?.hasHistory === true;
}

/** Whether any part at or below an entry has anything to store. With `kinds`, visits all, and adds the fields that have. */
function holdsUsed(entry: Entry | PackedKey, kinds?: Kinds): boolean {
  if (isPacked(entry)) return true;
  const { shape, fields, keys, madeMark } = entry;
  let holds = (madeMark !== undefined && !isBottom(madeMark)) || (shape.isPart && isUsed(entry));
  if (holds && !kinds) return true;
  if (keys) for (const key of storedKeys(entry)) holds = holdsUsed(key, kinds) || holds;
  else if (fields)
    for (const field of fields) {
      if (field === undefined) continue;
      const known = kinds?.fields.get(field.name as string);
      if (known && holds && field.shape.isPart) continue;
      const inner = kinds && (known ?? bareKinds(field.shape.signature));
      if (!holdsUsed(field, inner)) continue;
      if (!known) kinds?.fields.set(field.name as string, inner!);
      holds = true;
    }
  return holds;
}

/** The fields that have anything to store. */
export function kindsInUse({ top, packing }: Contents): Kinds {
  const kinds = bareKinds(top.shape.signature);
  holdsUsed(top, kinds);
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
  const stored = part.encode({ history });
  const reader = new Reader(stored, 2, stored.length - 4);
  writer.byte(ENCODED);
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
  /** The entry has its store. */
  lattice(entry: Entry, kinds: Kinds): void;
  sequence(part: SequencePart, kinds: Kinds): void;
}

/** Takes all parts into the document at once. */
export class PartsTaker implements PartsSink {
  /** All texts and lists, in the order of the file. */
  readonly parts: SequencePart[] = [];
  readonly #contents: Contents;
  readonly #reader: PartsReader;
  #nonEmpty = 0;

  constructor(contents: Contents, reader: PartsReader) {
    this.#contents = contents;
    this.#reader = reader;
  }

  key(reader: Reader, record: Entry, name: string, kinds: Kinds): void {
    this.#reader.readKey(reader, record.attach(name), kinds, this);
  }

  lattice(entry: Entry): void {
    checkStore(entry, entry.store, entry.context);
  }

  sequence(part: SequencePart): void {
    this.#contents.admitParts(1, 0);
    if (part.length > 0) this.#contents.admitNonEmpty(++this.#nonEmpty);
    this.parts.push(part);
    this.#contents.adopt(part, part.key);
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

  constructor(reader: Reader, options: SequenceOptions) {
    this.#ids = readIds(reader);
    this.#options = options;
    this.#deleted = latticePlugin.provided && new latticePlugin.provided.DeletedParts(options);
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
    else if (shape.dots !== undefined) {
      entry.store = dotsFor(shape, kinds.signature).read(reader);
      sink.lattice(entry, kinds);
    } else sink.sequence(this.#readSequence(reader, entry, kinds.signature), kinds);
  }

  readKey(reader: Reader, key: Entry, kinds: Kinds, sink: PartsSink): void {
    this.read(reader, key.mark, kinds, sink);
    this.read(reader, key, kinds, sink);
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
    const emptied = codecFor(entry.shape, layout) ? undefined : this.#deleted?.read(entry, reader);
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
