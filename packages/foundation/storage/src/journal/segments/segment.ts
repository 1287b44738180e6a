import { compareBytes, type Disk, type DiskFile } from "@coterie/ports";
import { isDiskFull, JournalCorruptError, JournalMismatchError } from "../../errors.ts";
import { inside } from "../../path.ts";
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  type SegmentHeader,
  segmentHeaderBytes,
} from "../format.ts";

/** One file of the journal. */
export interface Segment {
  readonly path: string;
  /** Position of the file's first byte. */
  readonly base: number;
  readonly bytes: number;
}

/** A segment of an open journal. */
export interface UsedSegment extends Segment {
  /** The position after the segment's last durable record. */
  end: number;
}

/** The position where the next segment begins. */
export function endOf(segment: Segment): number {
  return segment.base + segment.bytes;
}

/** The size of a journal's first segment. A segment below the configured size is a multiple of this. */
const smallBytes = 128 * 1024;

/** The smallest segment for a write that needs a file of `neededBytes`. */
export function fittingBytes(neededBytes: number, segmentBytes: number): number {
  return Math.min(segmentBytes, Math.ceil(neededBytes / smallBytes) * smallBytes);
}

/**
 * The size of the segment at position `base`, which doubles from one segment to the next. It follows from the position, so that
 * the small segments of a full disk do not make the growth begin again.
 */
export function plannedBytes(base: number, segmentBytes: number): number {
  return fittingBytes(base + smallBytes, segmentBytes);
}

const suffix = ".journal";
const segmentPattern = /^\d{16}\.journal$/;
/** The name of a segment that is not complete yet. */
const draftName = "next.draft";
/** The name of a file that only takes up space, in place of the zeros of sparse segments. */
export const reserveName = "reserve";
/** The reserve stands in for the current segment and the next one. */
export const reservedSegments = 2;
/** Zeros are written in several steps, so that the syncs of records need not wait for all of them. */
const fillBytes = 512 * 1024;

function segmentName(base: number): string {
  return `${String(base).padStart(16, "0")}${suffix}`;
}

/** The path of the segment that begins at position `base`. */
export function segmentPath(folder: string, base: number): string {
  return inside(folder, segmentName(base));
}

/**
 * Creates an empty segment, filled with zeros. Writing a record into it then changes neither the size of the file nor its
 * block map, and such a write is about a third cheaper to sync than an append. The file gets its name only when it is
 * complete and durable: a crash leaves a draft, which the next open removes. A sparse segment reads the same, but its
 * zeros are not written.
 */
export async function createSegment(
  disk: Disk,
  folder: string,
  header: SegmentHeader,
  isSparse: boolean = false,
): Promise<Segment> {
  if (!Number.isSafeInteger(header.base + header.bytes))
    throw new RangeError(`position ${header.base} is too large: start a new journal`);
  const draft = inside(folder, draftName);
  const path = segmentPath(folder, header.base);
  try {
    await using file = await disk.open(draft, { create: true });
    await file.truncate(0);
    if (isSparse) await file.truncate(header.bytes);
    else await writeZeros(file, header.bytes);
    await file.write(0, [encodeSegmentHeader(header)]);
    await file.sync();
  } catch (error) {
    // Frees the space if the disk is full. The original error is reported even if the removal fails.
    await disk.remove(draft).catch(() => {});
    throw error;
  }
  await disk.rename(draft, path);
  await disk.syncFolder(folder);
  return { path, base: header.base, bytes: header.bytes };
}

export async function writeZeros(file: DiskFile, bytes: number): Promise<void> {
  const zeros = new Uint8Array(Math.min(fillBytes, bytes));
  for (let at = 0; at < bytes; at += zeros.length) await file.write(at, [zeros.subarray(0, bytes - at)]);
}

/**
 * Returns the journal's segments, oldest first, without the `trimmed` ones. Removes an incomplete segment. Sparse segments get the
 * space of the reserve.
 */
export async function findSegments(
  disk: Disk,
  folder: string,
  identity: string,
  trimmed: readonly string[],
): Promise<Segment[]> {
  await disk.createFolder(folder);
  const names = await disk.list(folder);
  if (names.includes(draftName)) await disk.remove(inside(folder, draftName));
  // A segment that was created just before the last crash may not have a durable name yet.
  await disk.syncFolder(folder);
  const segments: Segment[] = [];
  for (const path of segmentPaths(folder, names))
    if (!trimmed.includes(path)) segments.push(await inspectSegment(disk, path, identity));
  for (const [i, segment] of segments.entries()) {
    const before = segments[i - 1];
    if (before && endOf(before) !== segment.base)
      throw new JournalCorruptError(
        segment.path,
        0,
        `the segment at position ${endOf(before)} is missing: ${segmentPath(folder, endOf(before))}`,
      );
  }
  if (names.includes(reserveName)) await spendReserve(disk, inside(folder, reserveName), segments);
  return segments;
}

/** Moves the reserve's space into the segments that may still take records. If a crash interrupts this, the next open repeats it. */
async function spendReserve(disk: Disk, path: string, segments: readonly Segment[]): Promise<void> {
  {
    await using reserve = await disk.open(path);
    await reserve.truncate(0);
  }
  try {
    for (const segment of segments.slice(-reservedSegments)) await allocateEnd(disk, segment);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  }
  await disk.remove(path);
}

/** Writes the zeros with which a segment ends, which changes none of its bytes. */
async function allocateEnd(disk: Disk, segment: Segment): Promise<void> {
  await using file = await disk.open(segment.path);
  const [zeros, buffer] = [new Uint8Array(fillBytes), new Uint8Array(fillBytes)];
  for (let end = segment.bytes; end > segmentHeaderBytes; end -= fillBytes) {
    const start = Math.max(segmentHeaderBytes, end - fillBytes);
    const bytes = await file.read(start, end - start, buffer);
    const isEmpty = compareBytes(bytes, zeros.subarray(0, bytes.length)) === 0;
    const used = isEmpty ? 0 : bytes.findLastIndex((byte) => byte !== 0) + 1;
    await file.write(start + used, [zeros.subarray(used, bytes.length)]);
    if (!isEmpty) break;
  }
  await file.sync();
}

/** The paths of the complete segments among the names of a folder. */
export function segmentPaths(folder: string, names: readonly string[]): string[] {
  return names.filter((name) => segmentPattern.test(name)).map((name) => inside(folder, name));
}

export async function inspectSegment(disk: Disk, path: string, identity: string): Promise<Segment> {
  await using file = await disk.open(path);
  const header = decodeSegmentHeader(await file.read(0, segmentHeaderBytes), path);
  if (!header) throw new JournalCorruptError(path, 0, "the header is damaged");
  if (header.identity !== identity)
    throw new JournalMismatchError(`${path} belongs to "${header.identity}", not to "${identity}"`);
  if (!path.endsWith(segmentName(header.base)))
    throw new JournalCorruptError(path, 0, `the file was renamed, it was ${segmentName(header.base)}`);
  const size = await file.size();
  if (size !== header.bytes)
    throw new JournalCorruptError(
      path,
      Math.min(size, header.bytes),
      `${size} bytes instead of ${header.bytes}`,
    );
  return { path, base: header.base, bytes: header.bytes };
}
