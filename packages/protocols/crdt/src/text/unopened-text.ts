import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { CorruptBytesError } from "../errors.ts";
import type { EngineOptions } from "../sequence/engine.ts";
import { bodyOf } from "../sequence/formats/body.ts";
import { AT_INSERT, DOCUMENT, DOCUMENT_FORMAT } from "../sequence/formats/document.ts";
import { outline } from "../sequence/formats/document-outline.ts";
import type { SequenceLimits } from "../sequence/options.ts";
import { isReplicaId } from "../sequence/replicas.ts";
import type { Version } from "../sequence/version.ts";
import { UNITS_TAG } from "./units.ts";

/** The columns of a document with a single insertion: one operation of the first replica, and its position. */
const SECTION = Uint8Array.of(0, 1);
const START = Uint8Array.of(0);
/** The same columns with their length prefixes, followed by the empty columns. */
const SECTION_BLOCK = Uint8Array.of(2, 0, 1);
const REST_BLOCKS = Uint8Array.of(1, 0, 0, 0);

const encoder = new TextEncoder();

/** A decoded text whose underlying sequence has not been needed yet. */
export interface LoadedText {
  readonly text: string;
  readonly version: Version;
  /** A copy of the encoded text, because the caller may reuse its buffer. */
  readonly bytes: Uint8Array;
}

/** A text with at most one insertion and without surrogate pairs, as most texts of a document are. */
export interface FirstInsertion {
  readonly text: string;
  readonly writer: string;
}

/** Encodes a text with one insertion as a regular document. */
export function encodeFirstInsertion({ text, writer: replica }: FirstInsertion): Uint8Array {
  const writer = new Writer(64);
  for (const byte of [DOCUMENT, DOCUMENT_FORMAT, UNITS_TAG, 0]) writer.byte(byte);
  const size = text.length;
  writer.uint(size === 0 ? 0 : 1);
  if (size === 0) for (let column = 0; column < 5; column++) writer.uint(0);
  else {
    writer.text(replica);
    writer.block(SECTION);
    const operation = new Writer(8);
    operation.uint(4 * size + AT_INSERT);
    writer.block(operation.bytes());
    writer.block(START);
    writer.uint(0);
    writer.uint(0);
    writer.raw(encoder.encode(text));
  }
  return writer.sealed();
}

/** The id of the last writer, decoded and encoded. Most texts of a document have the same writer. */
const reader = new Reader(new Uint8Array(0));
let lastWriter = "";
let lastWriterBytes: Uint8Array = new Uint8Array(0);

/** Decodes the output of `encodeFirstInsertion`; returns undefined for other bytes. Throws if the checksum is wrong. */
export function decodeFirstInsertion(
  bytes: Uint8Array,
  { elementsMax }: SequenceLimits,
): FirstInsertion | undefined {
  reader.open(bytes);
  if (reader.byte() !== DOCUMENT || reader.byte() !== DOCUMENT_FORMAT) return undefined;
  if (reader.byte() !== UNITS_TAG || reader.byte() !== 0 || reader.byte() !== 1) return undefined;
  if (lastWriterBytes.length === 0 || !reader.skip(lastWriterBytes, lastWriterBytes.length)) {
    const from = reader.at;
    const writer = reader.text();
    if (!isReplicaId(writer)) return undefined;
    lastWriter = writer;
    // The caller may reuse its bytes, and `slice` does not copy a Buffer.
    lastWriterBytes = new Uint8Array(bytes.subarray(from, reader.at));
  }
  if (!reader.skip(SECTION_BLOCK, SECTION_BLOCK.length)) return undefined;
  const end = reader.uint() + reader.at;
  const operation = reader.uint();
  if (reader.at !== end || operation % 4 !== AT_INSERT) return undefined;
  if (!reader.skip(REST_BLOCKS, REST_BLOCKS.length)) return undefined;
  const size = (operation - AT_INSERT) / 4;
  const text = reader.textOf(reader.left);
  return text.length === size && size > 0 && size <= elementsMax && !hasPairs(text)
    ? { text, writer: lastWriter }
    : undefined;
}

/**
 * Validates a document and returns its text without replaying the operations; returns undefined if that is not possible. Throws
 * if the document is invalid.
 */
export function loadUnopened(bytes: Uint8Array, options: EngineOptions): LoadedText | undefined {
  const { body, history } = bodyOf(bytes, UNITS_TAG, options.compression);
  if (history) return undefined;
  const known = outline(body, options);
  if (known === undefined) return undefined;
  const text = body.textOf(body.left);
  // Only a replay shows whether an operation splits a surrogate pair, so texts with surrogate pairs must be replayed.
  if (hasPairs(text)) return undefined;
  if (text.length !== known.length)
    throw new CorruptBytesError("the text's length does not match its operations");
  return { text, version: known.version, bytes: new Uint8Array(bytes) };
}

/** Whether a text has surrogate pairs, which could be split by an index or an operation. */
export function hasPairs(text: string): boolean {
  return /[\ud800-\udfff]/.test(text);
}
