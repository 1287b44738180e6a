import type { Disk } from "@coterie/ports";
import { JournalCorruptError } from "../../errors.ts";
import { frameBytes, kindMark, readRecord, recordHeaderBytes } from "../format.ts";
import type { Segment, UsedSegment } from "./segment.ts";

/** The minimum size of a read. Reading fewer bytes is not faster. */
const readBytesMin = 4_096;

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

/** The valid records at the beginning of `bytes`, which begin at offset `first`. Without any, says why as `readRecord` does. */
function recordsOf(
  bytes: Uint8Array,
  segment: Segment,
  identity: number,
  first: number,
): Excerpt | "missing" | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const records: Uint8Array[] = [];
  for (let used = 0; ; ) {
    const offset = first + used;
    const header = readRecord(bytes, view, used, segment.base + offset, segment.bytes - offset, identity);
    if (typeof header !== "object") return used === 0 ? header : { records, next: segment.base + offset };
    const content = used + recordHeaderBytes;
    if (header.kind !== kindMark) records.push(bytes.subarray(content, content + header.length));
    used += frameBytes(header.length);
  }
}
