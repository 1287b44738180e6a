import { PieceReader } from "../values/piece-reader.ts";
import { StateRules } from "../values/storable.ts";
import { ValueWriter } from "../values/value-writer.ts";
import { firstOfJson, joined, piecesOf, values } from "../values/values.ts";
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

export function noteOf(fields: Fields): string {
  return JSON.stringify(listOf(fields));
}

/** Encodes a state in steps, between which it must not change. Each step has about one piece. Throws `NotKeptError`. */
export function* writeState(
  state: object,
  note?: string,
  prefersJson = false,
): Generator<Uint8Array[], Uint8Array[]> {
  const noted = isPlain(state) ? note : undefined;
  const writer = new ValueWriter(state, new StateRules(), noted);
  const text = noted !== undefined && prefersJson ? exactJson(state) : undefined;
  // The writer also checks a state that becomes JSON.
  while (!writer.write(text === undefined ? 1 : undefined)) yield writer.out.pieces.splice(0);
  const pieces = writer.out.finish();
  return text !== undefined || writer.lacksNote ? jsonWithNote(text ?? "{}", noted!) : pieces;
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

export interface ReadState {
  readonly state: object;
  /** The fields in the note, if there is one. */
  readonly noted: Fields | undefined;
  readonly isJson: boolean;
}

/** Decodes each chunk as it arrives, so that the snapshot is never in memory as a whole. Throws `ValueFormatError`. */
export async function readState(
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<ReadState> {
  const reader = new PieceReader();
  const json: Uint8Array[] = [];
  let first: number | undefined;
  for await (const chunk of chunks) {
    first ??= chunk[0];
    if (first! >= firstOfJson) json.push(new Uint8Array(chunk));
    else reader.push(chunk);
  }
  if (json.length === 0)
    return { state: reader.end() as object, noted: fieldsIn(reader.note), isJson: false };
  const text = joined(json.splice(0));
  const isJson = first === brace;
  return { state: values<object>().decode(text), noted: fieldsIn(isJson && noteAfter(text)), isJson };
}

/** Decodes a state that is in memory already. */
export function stateFrom(pieces: readonly Uint8Array[]): object {
  const reader = new PieceReader();
  for (const piece of pieces) reader.push(piece);
  return reader.end() as object;
}

function fieldsIn(note: unknown): Fields | undefined {
  return typeof note === "string" && note.startsWith("[") ? fromList(JSON.parse(note)) : undefined;
}

function noteAfter(snapshot: Uint8Array): string | undefined {
  const bits = snapshot.subarray(snapshot.lastIndexOf(closingBrace) + 1);
  if (!bits.every((bit) => bit === space || bit === tab)) return undefined;
  const bytes = new Uint8Array(bits.length >> 3);
  for (const [i, bit] of bits.entries()) if (bit === tab) bytes[i >> 3]! |= 1 << (i & 7);
  return new TextDecoder().decode(bytes);
}
