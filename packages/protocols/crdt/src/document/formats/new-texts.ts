/** Writes and reads the first insertion into a text without an engine. A board has thousands of texts that get no other edit. */
import { isBytes } from "../../bytes/is-bytes.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { OP_SCALE, UPDATE, UPDATE_FORMAT } from "../../sequence/formats/update.ts";
import { INSERT_RIGHT } from "../../sequence/log.ts";
import { UNITS_TAG } from "../../text/units.ts";
import type { FirstInsertion } from "../../text/unopened-text.ts";
import type { Operations } from "./update.ts";

const utf8 = new TextEncoder();
const out = new Writer(256);
const table = new Writer();

/** The bytes before the text: the head of an update if there is a writer, and an insertion at the root. */
function headOf(size: number, writer?: string): Writer {
  out.reset();
  if (writer !== undefined) {
    table.reset();
    table.uint(1);
    table.text(writer);
    for (const byte of [UPDATE, UPDATE_FORMAT, UNITS_TAG]) out.byte(byte);
    out.uint(table.length);
    out.append(table);
    for (const byte of [0, 0, 1]) out.byte(byte);
  }
  out.uint(size * OP_SCALE + INSERT_RIGHT);
  out.byte(0);
  return out;
}

/** The same bytes as an engine's `updateFrom`. */
export function updateOfNew({ text, writer }: FirstInsertion): Uint8Array {
  headOf(text.length, writer).raw(utf8.encode(text));
  return out.sealed();
}

/** The same bytes as an engine's `writeOwn`. */
export function writeNew(writer: Writer, { text }: FirstInsertion): void {
  headOf(text.length).raw(utf8.encode(text));
  writer.uint(4 * out.length + UNITS_TAG);
  writer.uint(0);
  writer.append(out);
}

/** The operations as one insertion of this writer and size; undefined if they are anything else. */
export function readNew(operations: Operations, writer: string, size: number): FirstInsertion | undefined {
  const isLong = isBytes(operations);
  if (!isLong && operations.kind !== UNITS_TAG) return undefined;
  const reader = isLong ? Reader.sealed(operations) : (operations.bytes as Reader).fork();
  if (!headOf(size, isLong ? writer : undefined).isNextIn(reader)) return undefined;
  const text = reader.textOf(reader.left);
  return text.length === size ? { text, writer } : undefined;
}
