/**
 * The parts of a compact document, as a tree that follows its kinds.
 *
 * Layout: a table of ids, then the root. A map is its fields, in the order of the kinds. A record is the number of its keys, and
 * each key with its presence mark and its value. A lattice is its store. A text or list is ABSENT; or ENCODED and its own format
 * with numbers for ids and without a checksum; or, for a single insertion, FIRST plus the writer's number, and the text.
 */

import { readName, writeName } from "../../bytes/names.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { CorruptBytesError } from "../../errors.ts";
import { DOCUMENT, DOCUMENT_FORMAT } from "../../sequence/formats/document.ts";
import type { SequenceOptions } from "../../sequence/options.ts";
import type { Contents } from "../contents/contents.ts";
import { decodedPart, insertedPart, type SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import { UnknownPartError } from "../entries/key-lookup.ts";
import { localName } from "../schema/hidden-fields.ts";
import type { Kinds } from "../schema/kinds.ts";
import { BASE, checkReceivedReplica } from "../version.ts";
import { DeletedParts } from "./deleted-parts.ts";

/** Also the encoding of every empty store. */
const ABSENT = 0;
const ENCODED = 1;
const FIRST = 2;

/** Writes the given parts. Returns the number of each text and list, from 1, or undefined if a counter is too large. */
export function writeParts(
  out: Writer,
  top: Entry,
  kinds: Kinds,
  parts: readonly Entry[],
): Map<string, number> | undefined {
  const [used, around] = [new Set(parts), new Set<Entry>()];
  for (const part of parts) for (let at = part.above; at && !around.has(at); at = at.above) around.add(at);
  const [ids, numbers] = [new Map<string, number>(), new Map<string, number>()];
  const writer = new Writer(1024);
  writer.numberOf = (id) => getOrCreate(ids, id, () => ids.size);
  const write = (entry: Entry, kinds: Kinds): void => {
    const { shape } = entry;
    if (shape.values !== undefined) {
      const keys = [...(entry.keys?.values() ?? [])].filter((key) => around.has(key) || used.has(key));
      writer.uint(keys.length);
      for (const key of keys.sort((a, b) => (a.name < b.name ? -1 : 1))) {
        writeName(writer, key.name as string);
        write(key.mark, kinds);
        write(key, kinds);
      }
    } else if (!shape.isPart)
      for (const [name, inner] of kinds.fields) write(entry.field(shape.slotOf(name)!), inner);
    else if (!used.has(entry)) writer.byte(ABSENT);
    else if (shape.dots !== undefined) shape.dots.write(writer, entry.store);
    else {
      const part = entry.part as SequencePart;
      numbers.set(part.key, numbers.size + 1);
      writeSequence(writer, part);
    }
  };
  write(top, kinds);
  out.uint(ids.size);
  for (const id of ids.keys()) writeName(out, id);
  out.append(writer);
  return writer.isExact ? numbers : undefined;
}

function writeSequence(writer: Writer, part: SequencePart): void {
  if (part.emptied !== undefined) {
    writer.byte(ENCODED);
    part.emptied.write(writer);
    return;
  }
  const stored = part.stored();
  if ("text" in stored) {
    writer.uint(FIRST + writer.numberOf!(stored.writer));
    writer.text(stored.text);
    return;
  }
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

/** Fills an empty document that has its context and its hidden fields. Returns the keys of its texts and lists. */
export function readParts(
  reader: Reader,
  contents: Contents,
  kinds: Kinds,
  options: SequenceOptions,
): string[] {
  reader.ids = Array.from({ length: reader.count() }, () => readName(reader));
  reader.hasOwnDots = reader.ids.length > 0;
  for (const id of reader.ids) if (id !== BASE) checkReceivedReplica(id);
  const keys: string[] = [];
  const deleted = new DeletedParts(options);
  let nonEmpty = 0;
  const slots = new Map<Kinds, { readonly slot: number; readonly inner: Kinds }[]>();
  const readMap = (entry: Entry, kinds: Kinds): void => {
    for (const { slot, inner } of getOrCreate(slots, kinds, () => slotsOf(entry, kinds)))
      read(entry.field(slot), inner);
  };
  const readRecord = (entry: Entry, kinds: Kinds): void => {
    let before: string | undefined;
    for (let left = reader.count(2); left > 0; left--) {
      const name = readName(reader);
      if (before !== undefined && before >= name) throw new CorruptBytesError("keys are not sorted");
      before = name;
      const key = entry.attach(name);
      read(key.mark, kinds);
      read(key, kinds);
    }
  };
  const read = (entry: Entry, kinds: Kinds): void => {
    const { values, isPart, dots } = entry.shape;
    if (values !== undefined) readRecord(entry, kinds);
    else if (!isPart) readMap(entry, kinds);
    else if (reader.peek() === ABSENT) reader.byte();
    else if (dots !== undefined) {
      entry.store = dots.read(reader);
      if (!dots.isIn(entry.store, entry.context))
        throw new CorruptBytesError("an entry is newer than its context");
    } else {
      const part = readSequence(reader, entry, options, deleted);
      contents.admitParts(1, 0);
      if (part.length > 0) contents.admitNonEmpty(++nonEmpty);
      contents.adopt(part, part.key);
      keys.push(part.key);
    }
  };
  read(contents.top, kinds);
  return keys;
}

function slotsOf({ shape, key }: Entry, { fields }: Kinds): { slot: number; inner: Kinds }[] {
  return [...fields].map(([name, inner]) => {
    const slot = shape.slotOf(localName(shape, name, inner.signature));
    if (slot === undefined) throw new UnknownPartError(`${JSON.stringify(name)} in ${key}`);
    return { slot, inner };
  });
}

function readSequence(
  reader: Reader,
  entry: Entry,
  options: SequenceOptions,
  deleted: DeletedParts,
): SequencePart {
  const head = reader.uint();
  if (head !== ENCODED) {
    const writer = reader.ids![head - FIRST];
    const part = writer && insertedPart(entry, { text: reader.text(), writer }, options);
    if (part) return part;
    throw new CorruptBytesError(`the text at ${entry.key} is invalid`);
  }
  const emptied = deleted.compact(entry, reader);
  if (emptied !== undefined) return emptied;
  const writer = new Writer();
  writer.byte(DOCUMENT);
  writer.byte(DOCUMENT_FORMAT);
  copyHead(reader, writer);
  writer.raw(reader.block());
  return decodedPart(entry, writer.sealed(), options);
}
