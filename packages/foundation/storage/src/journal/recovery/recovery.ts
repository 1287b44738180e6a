import { compareBytes, type Disk, type DiskFile } from "@coterie/ports";
import { JournalCorruptError } from "../../errors.ts";
import { parentOf } from "../../path.ts";
import { segmentHeaderBytes } from "../format.ts";
import type { Segment, UsedSegment } from "../segments/segment.ts";
import { endOfData, findWitness, type Replay, type Run, readBytes, readFirst, scanRun } from "./scan.ts";

/** The largest single write when the tail is repaired. */
const pieceBytes = 1024 * 1024;
const sectorBytes = 512;

// How recovery distinguishes a torn tail from damage.
//
// Only writes that were in progress at a crash can be incomplete. They come after the last durable byte, and any part of them
// may be on the disk, in any order. Every record contains the position D up to which the journal was durable when the record
// was written.
//
// Suppose that no valid record begins at position X. If any valid record after X has D > X, the bytes at X were once durable
// and have changed since. This is damage, and the journal must not be used. Otherwise nothing shows that the bytes at X were
// ever durable. They are a torn write, which is truncated.
//
// An idle journal writes a *mark* after the last durable byte, without waiting until the mark is durable. A mark is a record
// that contains only a D. It extends the rule to the last records: if the process is killed, the system still has all writes,
// including the mark. Damage can look like a torn tail only if the power fails before the mark is on the disk and the very last
// write is damaged as well.

/** The end of the journal. */
export interface Tail {
  /** The segment that the next record goes to. */
  readonly segment: Segment;
  /** The offset of the next record in this segment's file. */
  readonly offset: number;
  /** Whether the last record is a mark. */
  readonly marked: boolean;
  /** The segments that hold records, oldest first; `segment` is the last. */
  readonly used: readonly UsedSegment[];
}

/**
 * Replays all records and repairs the end of the journal, so that records can be appended. If a crash interrupts any step, the
 * next start can repeat it: valid records are only overwritten with the same bytes, and everything else only with zeros.
 * `found` is called with the position where the valid records end, and may throw before the end is repaired.
 */
export async function recover(
  disk: Disk,
  segments: readonly [Segment, ...Segment[]],
  identity: number,
  replay: Replay,
  reuses: boolean,
  found: (end: number) => void,
): Promise<Tail> {
  const buffer = reuses ? new Uint8Array(readBytes) : undefined;
  const used: UsedSegment[] = [];
  let last = 0;
  let run = await scanRun(disk, segments[0], identity, replay, buffer);
  for (let next = segments[1]; next; next = segments[last + 1]) {
    const first = await readFirst(disk, next, identity);
    if (!first) break;
    refuseDamage(segments[last]!, run.end, next, first.durable, `the first record of ${next.path}`);
    await clearTornMark(disk, segments[last]!, run.end);
    used.push({ ...segments[last]!, end: segments[last]!.base + run.end });
    last++;
    run = await scanRun(disk, next, identity, replay, buffer);
  }
  const segment = segments[last]!;
  const behind = segments.slice(last + 1);
  for (const next of behind) await judge(disk, segment, run.end, next, segmentHeaderBytes, identity);
  const dataEnd = await judge(disk, segment, run.end, segment, run.end, identity);
  found(segment.base + run.end);
  await secure(disk, segment, run, dataEnd);
  // These segments are empty, or contain only a part of a torn write.
  await removeSegments(disk, behind.map(({ path }) => path).reverse());
  used.push({ ...segment, end: segment.base + run.end });
  return { segment, offset: run.end, marked: run.marked, used };
}

/**
 * Searches segment `where` from offset `from` for a record which proves that the last segment ends with damage, and throws if
 * there is one. Otherwise the rest of the data in `where` is a torn write, and its end is returned.
 */
async function judge(
  disk: Disk,
  last: Segment,
  end: number,
  where: Segment,
  from: number,
  identity: number,
): Promise<number> {
  await using file = await disk.open(where.path);
  const dataEnd = await endOfData(where, file, from);
  const witness = await findWitness(where, file, identity, from, dataEnd, last.base + end);
  const name = witness && `the record at byte ${witness.offset} of ${where.path}`;
  if (witness) refuseDamage(last, end, where, witness.durable, name!);
  return dataEnd;
}

/** Throws if `durable`, the D of a record in `where`, is after the end of the valid records. */
function refuseDamage(last: Segment, end: number, where: Segment, durable: number, witness: string): void {
  if (durable <= last.base + end) return;
  // If the journal was durable beyond the header of a later segment, the first record of that segment is missing.
  const later = where !== last && durable > where.base + segmentHeaderBytes;
  throw new JournalCorruptError(
    later ? where.path : last.path,
    later ? segmentHeaderBytes : end,
    `no valid record begins here, but ${witness} proves that everything up to position ${durable} was durable`,
  );
}

/**
 * Replaces a torn mark at the end of a segment with zeros. The mark is not synced before the next segment is written, so a
 * power failure may have torn it. `read` would mistake the rest of the mark for damage.
 */
async function clearTornMark(disk: Disk, segment: Segment, end: number): Promise<void> {
  await using file = await disk.open(segment.path);
  const dataEnd = await endOfData(segment, file, end);
  if (dataEnd === end) return;
  await clear(file, end, dataEnd);
  await file.sync();
}

/** Skips sectors that contain only zeros, because writing to a hole of a sparse segment would fail on a full disk. */
async function clear(file: DiskFile, from: number, to: number): Promise<void> {
  if (to <= from) return;
  const bytes = await file.read(from, to - from);
  const zeros = new Uint8Array(sectorBytes);
  for (let at = from, start = from; at < to;) {
    const end = Math.min(to, at - (at % sectorBytes) + sectorBytes);
    const isZero = compareBytes(bytes.subarray(at - from, end - from), zeros.subarray(0, end - at)) === 0;
    const stop = isZero ? at : end;
    if ((isZero || end === to) && stop > start) await file.write(start, [new Uint8Array(stop - start)]);
    if (isZero) start = end;
    at = end;
  }
}

/**
 * Writes the last records again, writes zeros after them, and syncs. The last records may exist only in the system's memory. If
 * an earlier sync of them failed, the system considers their pages clean, and a sync without a new write would do nothing.
 * Zeros must replace the rest of a torn write, because its records could otherwise reappear after new ones.
 */
async function secure(disk: Disk, segment: Segment, run: Run, dataEnd: number): Promise<void> {
  await using file = await disk.open(segment.path);
  const proven = Math.max(segmentHeaderBytes, run.durable - segment.base);
  for (let at = proven; at < run.end; at += pieceBytes)
    await file.write(at, [await file.read(at, Math.min(pieceBytes, run.end - at))]);
  await clear(file, run.end, dataEnd);
  if (proven < dataEnd) await file.sync();
}

export async function removeSegments(disk: Disk, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    await disk.remove(path);
    // One at a time, because a gap between segments would look like a lost segment.
    await disk.syncFolder(parentOf(path));
  }
}
