import { checksum, crc32 } from "#node/journal/checksum";
import { JournalMismatchError } from "../errors.ts";

// All numbers are little-endian. A *position* counts bytes from the first record that the journal ever had. It is the segment's
// position plus the offset in the file. Positions are never reused.

/** The header has its own page, so that writing records never touches its sectors. */
export const segmentHeaderBytes = 4096;
/** The header's fields, with four bytes each: checksum, length and kind, distance back to the end of the durable records. */
export const recordHeaderBytes = 12;
export const identityBytesMax = 128;

const magic = 0x6c6e726a; // "jrnl"
const version = 1;

/** Kinds of records. Zero is not used, so that preallocated zeros are never a record. */
export const kindRecord = 1;
/** A record without content. It only states up to which position the journal is durable. */
export const kindMark = 2;

export interface RecordHeader {
  readonly kind: number;
  readonly length: number;
  /** When this record was written, the journal was durable up to this position. */
  readonly durable: number;
}

/** The bytes that a record of this length takes in a segment. Records begin at multiples of four. */
export function frameBytes(length: number): number {
  return recordHeaderBytes + ((length + 3) & ~3);
}

/**
 * The initial value of a checksum. Equal bytes with different initial values have different checksums. So a record is valid
 * only at one position of one journal, and bytes left over in reused disk blocks are never mistaken for a record.
 */
function checksumSeed(identity: number, position: number): number {
  const low = (position / 4) >>> 0;
  const high = Math.floor(position / 2 ** 34);
  return (identity ^ low ^ Math.imul(high, 0x9e3779b1)) >>> 0;
}

/** Completes the header of the record at `at`, whose length, kind and content are already written. */
export function sealRecord(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  length: number,
  position: number,
  durable: number,
  identity: number,
): void {
  view.setUint32(at + 8, position - durable, true);
  const end = at + recordHeaderBytes + length;
  view.setUint32(at, checksum(bytes, at + 4, end, checksumSeed(identity, position)), true);
}

/** Adds further content to the checksum of the record at `at`, if `sealRecord` has covered only its beginning. */
export function extendSeal(view: DataView, at: number, content: Uint8Array): void {
  view.setUint32(at, checksum(content, 0, content.length, view.getUint32(at, true)), true);
}

/** Writes the length and kind of a record. `sealRecord` completes the header once the position is known. */
export function writeLength(view: DataView, at: number, length: number, kind: number): void {
  view.setUint32(at + 4, length * 4 + kind, true);
}

/** A complete mark for this position. */
export function encodeMark(position: number, durable: number, identity: number): Uint8Array {
  const bytes = new Uint8Array(recordHeaderBytes);
  const view = new DataView(bytes.buffer);
  writeLength(view, 0, 0, kindMark);
  sealRecord(bytes, view, 0, 0, position, durable, identity);
  return bytes;
}

/**
 * Returns the header of the record at `at`, or `undefined` if there is no valid record. Returns `missing` if the header is
 * plausible but the record continues beyond these bytes. `room` is the number of bytes left in the segment.
 */
export function readRecord(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  position: number,
  room: number,
  identity: number,
): RecordHeader | "missing" | undefined {
  if (room < recordHeaderBytes) return undefined;
  if (at + recordHeaderBytes > bytes.length) return "missing";
  const lengthAndKind = view.getUint32(at + 4, true);
  const kind = lengthAndKind & 3;
  const length = lengthAndKind >>> 2;
  if ((kind !== kindRecord && kind !== kindMark) || length > room - recordHeaderBytes) return undefined;
  const back = view.getUint32(at + 8, true);
  if (back > position) return undefined;
  const end = at + recordHeaderBytes + length;
  if (end > bytes.length) return "missing";
  const sum = checksum(bytes, at + 4, end, checksumSeed(identity, position));
  if (sum !== view.getUint32(at, true)) return undefined;
  return { kind, length, durable: position - back };
}

/** The beginning of a segment file. */
export interface SegmentHeader {
  /** Position of the first byte of the file. */
  readonly base: number;
  /** Bytes in the file, header included. */
  readonly bytes: number;
  readonly identity: string;
}

export function identityHash(identity: string): number {
  return crc32(identity);
}

export function encodeSegmentHeader({ base, bytes, identity }: SegmentHeader): Uint8Array {
  const header = new Uint8Array(segmentHeaderBytes);
  const view = new DataView(header.buffer);
  const name = new TextEncoder().encode(identity);
  view.setUint32(0, magic, true);
  view.setUint32(4, version, true);
  view.setUint32(8, bytes, true);
  view.setUint32(12, base >>> 0, true);
  view.setUint32(16, Math.floor(base / 2 ** 32), true);
  view.setUint32(20, name.length, true);
  header.set(name, 24);
  const end = segmentHeaderBytes - 4;
  view.setUint32(end, crc32(header.subarray(0, end)), true);
  return header;
}

/** Returns `undefined` if the bytes are not a header. Throws `JournalMismatchError` for an unknown version. */
export function decodeSegmentHeader(header: Uint8Array, file: string): SegmentHeader | undefined {
  if (header.length < segmentHeaderBytes) return undefined;
  const view = new DataView(header.buffer, header.byteOffset);
  const end = segmentHeaderBytes - 4;
  if (view.getUint32(0, true) !== magic) return undefined;
  if (view.getUint32(end, true) !== crc32(header.subarray(0, end))) return undefined;
  if (view.getUint32(4, true) !== version)
    throw new JournalMismatchError(
      `${file} has version ${view.getUint32(4, true)} of the format, and this program reads version ${version}: use a newer version of it`,
    );
  return {
    bytes: view.getUint32(8, true),
    base: view.getUint32(12, true) + view.getUint32(16, true) * 2 ** 32,
    identity: new TextDecoder().decode(header.subarray(24, 24 + view.getUint32(20, true))),
  };
}
