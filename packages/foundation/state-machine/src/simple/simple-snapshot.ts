import { ValueReader } from "../values/value-reader.ts";
import { kinds, ValueWriter } from "../values/value-writer.ts";
import { joined, piecesOf } from "../values/values.ts";
import { type Fields, isPlain } from "./fields.ts";

/*
 * A snapshot of `stateMachine` is the state as one value. If the state is a plain object, a note lists the fields that `initial`
 * has had in any release. The note is where a plain decoder skips it:
 * - The first key occurs twice, first with the note. The real value then overwrites the note.
 * - An object without keys is written as JSON, followed by the bits of the note as spaces (0) and tabs (1).
 * - So is a state that a class may have to read again. The class sees no note in it, as in its own snapshot.
 */

type Listed = [string, Listed][];

const listOf = (fields: Fields): Listed => Array.from(fields, ([name, inner]) => [name, listOf(inner)]);
const fromList = (list: Listed): Fields => new Map(list.map(([name, inner]) => [name, fromList(inner)]));
const [space, tab, brace, closingBrace] = [0x20, 0x09, 0x7b, 0x7d];

export const isJson = (snapshot: Uint8Array): boolean => snapshot[0] === brace;

export function noteOf(fields: Fields): string {
  return JSON.stringify(listOf(fields));
}

/** Throws `NotKeptError`. */
export function writeState(state: object, fields: Fields, prefersJson: boolean): Uint8Array[] {
  if (!isPlain(state)) return piecesOf(state);
  const note = noteOf(fields);
  const text = prefersJson ? exactJson(state) : undefined;
  if (text !== undefined) return jsonWithNote(text, note);
  const writer = new ValueWriter();
  const hasNote = writer.writeWithNote(state, note);
  const pieces = writer.finish();
  return hasNote ? pieces : jsonWithNote("{}", note);
}

/** Undefined if JSON would change the state, or cannot hold it. */
function exactJson(state: object): string | undefined {
  try {
    const own = joined(piecesOf(state));
    const text = JSON.stringify(state);
    const read = joined(piecesOf(JSON.parse(text)));
    return own.length === read.length && own.every((byte, i) => byte === read[i]) ? text : undefined;
  } catch {
    return undefined;
  }
}

function jsonWithNote(text: string, note: string): Uint8Array[] {
  const encoder = new TextEncoder();
  const bytes = encoder.encode(note);
  const bits = new Uint8Array(8 * bytes.length).map((_, i) =>
    (bytes[i >> 3]! >> (i & 7)) & 1 ? tab : space,
  );
  return [encoder.encode(text), bits];
}

/** The fields in the note of a valid snapshot, if it has a note. */
export function notedFields(snapshot: Uint8Array): Fields | undefined {
  const note = noteIn(snapshot);
  return note?.startsWith("[") ? fromList(JSON.parse(note)) : undefined;
}

function noteIn(snapshot: Uint8Array): string | undefined {
  if (snapshot[0] === kinds.object || snapshot[0] === kinds.record)
    return new ValueReader(snapshot).readNote();
  if (!isJson(snapshot)) return undefined;
  const bits = snapshot.subarray(snapshot.lastIndexOf(closingBrace) + 1);
  if (!bits.every((bit) => bit === space || bit === tab)) return undefined;
  const bytes = new Uint8Array(bits.length >> 3);
  for (const [i, bit] of bits.entries()) if (bit === tab) bytes[i >> 3]! |= 1 << (i & 7);
  return new TextDecoder().decode(bytes);
}
