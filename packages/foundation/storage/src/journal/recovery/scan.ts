import { compareBytes, type Disk, type DiskFile } from "@coterie/ports";
import { DiskError } from "../../errors.ts";
import {
  frameBytes,
  kindMark,
  type RecordHeader,
  readRecord,
  recordHeaderBytes,
  segmentHeaderBytes,
} from "../format.ts";
import type { Segment } from "../segments/segment.ts";

/** The size of one read. It needs few calls and constant memory, and is enough for most records. */
export const readBytes: number = 1024 * 1024;

/** Called with every record and its position, oldest first. */
export type Replay = (record: Uint8Array, position: number) => void;

/** Consecutive valid records at the beginning of a segment. */
export interface Run {
  /** The file offset after the last valid record. */
  readonly end: number;
  /** The highest durable position that any record of the run states. */
  readonly durable: number;
  /** Whether the last record of the run is a mark. */
  readonly marked: boolean;
}

/**
 * Reads the run of valid records at the beginning of a segment, into `buffer` (of `readBytes`) if given. The run may end at the
 * end of the file, zeros, a torn write or damage. This function does not distinguish them.
 */
export async function scanRun(
  disk: Disk,
  segment: Segment,
  identity: number,
  replay: Replay,
  buffer?: Uint8Array,
  from: number = segmentHeaderBytes,
): Promise<Run> {
  await using file = await disk.open(segment.path);
  let at = from;
  let durable = 0;
  let marked = false;
  let wanted = readBytes;
  while (at < segment.bytes) {
    const length = Math.min(wanted, segment.bytes - at);
    const bytes = await readExactly(file, at, length, length <= readBytes ? buffer : undefined);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let used = 0;
    let header: RecordHeader | "missing" | undefined;
    while (true) {
      const offset = at + used;
      const position = segment.base + offset;
      header = readRecord(bytes, view, used, position, segment.bytes - offset, identity);
      if (typeof header !== "object") break;
      durable = Math.max(durable, header.durable);
      marked = header.kind === kindMark;
      const content = used + recordHeaderBytes;
      if (!marked) replay(bytes.subarray(content, content + header.length), position);
      used += frameBytes(header.length);
    }
    at += used;
    if (header === undefined) break;
    // If even the first record of a read is truncated, the next read must be larger.
    wanted = used === 0 ? segment.bytes - at : readBytes;
  }
  return { end: at, durable, marked };
}

/** The header of the first record of a segment; `undefined` if it is invalid. */
export async function readFirst(
  disk: Disk,
  segment: Segment,
  identity: number,
): Promise<RecordHeader | undefined> {
  await using file = await disk.open(segment.path);
  const room = segment.bytes - segmentHeaderBytes;
  for (let wanted = Math.min(readBytes, room); ; wanted = room) {
    const bytes = await readExactly(file, segmentHeaderBytes, wanted);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const header = readRecord(bytes, view, 0, segment.base + segmentHeaderBytes, room, identity);
    if (header !== "missing") return header;
  }
}

/** The offset after which a segment has only zeros, rounded up to the size of a read; `from` if there are only zeros. */
export async function endOfData(segment: Segment, file: DiskFile, from: number): Promise<number> {
  const zeros = new Uint8Array(Math.min(readBytes, segment.bytes));
  // One buffer for all reads. Otherwise each start would leave a whole segment of garbage, which an idle process keeps for long.
  const buffer = new Uint8Array(zeros.length);
  let end = from;
  for (let at = from; at < segment.bytes; at += readBytes) {
    const bytes = await readExactly(file, at, Math.min(readBytes, segment.bytes - at), buffer);
    if (compareBytes(bytes, zeros.subarray(0, bytes.length)) !== 0) end = at + bytes.length;
  }
  return end;
}

/**
 * Finds the first valid record, at or after offset `from`, which states that the journal was durable beyond `durable`. From
 * offset `to`, the segment contains only zeros. A record may extend into these zeros, so they are added to the buffer without
 * being read.
 */
export async function findWitness(
  segment: Segment,
  file: DiskFile,
  identity: number,
  from: number,
  to: number,
  durable: number,
): Promise<{ readonly offset: number; readonly durable: number } | undefined> {
  if (from >= to) return undefined;
  const bytes = new Uint8Array(segment.bytes - from);
  bytes.set(await readExactly(file, from, to - from));
  const view = new DataView(bytes.buffer);
  for (let at = 0; at + recordHeaderBytes <= bytes.length && from + at < to; at += 4) {
    if (view.getUint32(at + 4, true) === 0) continue;
    const offset = from + at;
    const header = readRecord(bytes, view, at, segment.base + offset, segment.bytes - offset, identity);
    if (typeof header === "object" && header.durable > durable) return { offset, durable: header.durable };
  }
  return undefined;
}

async function readExactly(
  file: DiskFile,
  position: number,
  length: number,
  into?: Uint8Array,
): Promise<Uint8Array> {
  const bytes = await file.read(position, length, into);
  if (bytes.length < length)
    throw new DiskError(
      `${file.path} became shorter while it was read: check whether another process uses its folder`,
    );
  return bytes;
}
