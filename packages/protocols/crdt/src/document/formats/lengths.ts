import { isBytes } from "../../bytes/is-bytes.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import type { AnyLattices } from "../lattices/lattices.ts";
import { decodeUpdate, UPDATE, type Update } from "./update.ts";

/** The format of updates and documents that are followed by the lengths of their parts. */
export const LENGTHS_FORMAT = 7;

/**
 * Adds lengths to an update, for a replica whose schema lacks some parts. The update is followed by the length of each
 * lattice's content, first in the complete state, then in each change. Texts and lists already include their length. A single
 * lattice needs none, because it extends to the end.
 */
export function withLengths(update: Uint8Array, lattices: AnyLattices): Uint8Array {
  const { lattices: state, sections } = decodeUpdate(update);
  const all = state === undefined ? [] : [lattices.lengths(new Reader(state), true)];
  for (const { runs } of sections)
    for (const { delta } of runs)
      if (delta !== undefined) all.push(lattices.lengths(new Reader(delta.bytes), false));
  return updateWithLengths(update, all);
}

export function updateWithLengths(update: Uint8Array, all: readonly (readonly number[])[]): Uint8Array {
  if (all.every(({ length }) => length <= 1)) return update;
  const writer = wrapperOf(update);
  for (const lengths of all) writeLengths(writer, lengths);
  return writer.sealed();
}

/** The kinds follow the lengths after a 0, which no length is. Stored bytes may end without them. */
export function documentWithLengths(
  document: Uint8Array,
  lengths: readonly number[],
  kinds: Uint8Array,
): Uint8Array {
  const writer = wrapperOf(document);
  writeLengths(writer, [...lengths, 0, ...kinds]);
  return writer.sealed();
}

/** A writer that already contains a header for the same kind of bytes, followed by the bytes themselves. */
function wrapperOf(bytes: Uint8Array): Writer {
  const writer = new Writer(2 * bytes.length);
  writer.byte(bytes[0]!);
  writer.byte(LENGTHS_FORMAT);
  writer.block(bytes);
  return writer;
}

function writeLengths(writer: Writer, lengths: readonly number[]): void {
  writer.uint(lengths.length);
  for (const length of lengths) writer.uint(length);
}

export function readLengths(reader: Reader): number[] {
  return Array.from({ length: reader.count() }, () => reader.uint());
}

/** Decodes any long update, with or without lengths. */
export function decodeLong(bytes: Uint8Array): Update<Uint8Array> {
  if (!isBytes(bytes) || bytes[0] !== UPDATE || bytes[1] !== LENGTHS_FORMAT) return decodeUpdate(bytes);
  const reader = Reader.sealed(bytes);
  reader.raw(2);
  const update = decodeUpdate(reader.block());
  const lengths = update.lattices && readLengths(reader);
  for (const { runs } of update.sections)
    for (const { delta } of runs) if (delta !== undefined) delta.lengths = readLengths(reader);
  reader.finish();
  return { ...update, lengths };
}
