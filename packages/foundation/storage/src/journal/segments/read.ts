import type { Disk } from "@coterie/ports";
import { JournalCorruptError } from "../../errors.ts";
import { frameBytes, kindMark, readRecord, recordHeaderBytes } from "../format.ts";
import type { Segment, UsedSegment } from "./segment.ts";

/** The minimum size of a read. Reading fewer bytes is not faster. */
const readBytesMin = 4_096;
/** Records with at most this many bytes between them share a read. */
const gapBytesMax = 1_024;

/** Where a record begins, and the length of its content. */
export interface RecordPlace {
  readonly position: number;
  readonly length: number;
}

/** Consecutive records read from a journal. */
export interface Excerpt {
  /** Views of one buffer that belongs to the caller. */
  readonly records: readonly Uint8Array[];
  /** The position of the next record: continue reading there. */
  readonly next: number;
}

/**
 * Reads the durable records of one segment from `position`, where a record must begin. Returns at least one record or mark, and
 * more if they fit in `bytesMax`. Each record is verified, and the excerpt ends before a damaged record. Throws
 * `JournalCorruptError` if the first record is damaged.
 */
export async function readExcerpt(
  disk: Disk,
  segment: UsedSegment,
  identity: number,
  position: number,
  bytesMax: number,
): Promise<Excerpt> {
  const first = position - segment.base;
  const left = segment.end - position;
  await using file = await disk.open(segment.path);
  for (let wanted = Math.max(bytesMax, readBytesMin); ; wanted *= 8) {
    const bytes = await file.read(first, Math.min(wanted, left));
    const excerpt = recordsOf(bytes, segment, identity, first);
    if (typeof excerpt === "object") return excerpt;
    // Otherwise the first record may be longer than `wanted`, so the next attempt reads more.
    if (excerpt === undefined || bytes.length < wanted)
      throw new JournalCorruptError(segment.path, first, "a record that was durable here is not valid");
  }
}

/**
 * Reads and verifies single durable records of one segment. The result ends before a damaged record. Throws
 * `JournalCorruptError` if the first record is damaged.
 */
export async function readPlaces(
  disk: Disk,
  segment: Segment,
  identity: number,
  places: readonly RecordPlace[],
): Promise<Uint8Array[]> {
  const { spans, starts, bytes } = spansOf(places);
  const buffer = new Uint8Array(bytes);
  await using file = await disk.open(segment.path);
  // The reads begin together, so that the disk can do them in one call.
  const pieces = await Promise.all(
    spans.map(({ position, length, at }) =>
      file.read(position - segment.base, length, buffer.subarray(at, at + length)),
    ),
  );
  for (const [i, piece] of pieces.entries()) buffer.set(piece, spans[i]!.at);
  const view = new DataView(buffer.buffer);
  const records: Uint8Array[] = [];
  for (const { position, length } of places) {
    const [at, offset] = [starts[records.length]!, position - segment.base];
    const header = readRecord(buffer, view, at, position, segment.bytes - offset, identity);
    if (typeof header === "object" && header.length === length)
      records.push(buffer.subarray(at + recordHeaderBytes, at + recordHeaderBytes + length));
    else if (records.length > 0) break;
    else throw new JournalCorruptError(segment.path, offset, "a record that was durable here is not valid");
  }
  return records;
}

/** One read, and its offset in the buffer of all reads. */
interface Span {
  readonly position: number;
  readonly at: number;
  length: number;
}

/** The reads that cover the records, the offset of each record in their buffer, and the size of that buffer. */
function spansOf(places: readonly RecordPlace[]): { spans: Span[]; starts: number[]; bytes: number } {
  const spans: Span[] = [];
  const starts: number[] = [];
  let bytes = 0;
  for (const { position, length } of places) {
    let span = spans.at(-1);
    const gap = span ? position - span.position - span.length : -1;
    if (span === undefined || gap < 0 || gap > gapBytesMax) {
      span = { position, at: bytes, length: 0 };
      spans.push(span);
    }
    starts.push(span.at + position - span.position);
    span.length = position - span.position + frameBytes(length);
    bytes = span.at + span.length;
  }
  return { spans, starts, bytes };
}

/** The valid records at the beginning of `bytes`, which begin at offset `first`. Without any, says why as `readRecord` does. */
function recordsOf(
  bytes: Uint8Array,
  segment: Segment,
  identity: number,
  first: number,
): Excerpt | "missing" | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const records: Uint8Array[] = [];
  for (let used = 0; ;) {
    const offset = first + used;
    const header = readRecord(bytes, view, used, segment.base + offset, segment.bytes - offset, identity);
    if (typeof header !== "object") return used === 0 ? header : { records, next: segment.base + offset };
    const content = used + recordHeaderBytes;
    if (header.kind !== kindMark) records.push(bytes.subarray(content, content + header.length));
    used += frameBytes(header.length);
  }
}
