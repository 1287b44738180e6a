import type { Disk, DiskFile } from "@coterie/ports";
import { SnapshotCorruptError } from "../errors.ts";
import {
  decodeHeader,
  endSign,
  fixedHeaderBytes,
  footerBytes,
  frameContentMax,
  frameHeaderBytes,
  frameSum,
  headerLength,
  isFooter,
} from "./format.ts";

/** A committed snapshot. */
export interface Snapshot {
  /** Newer snapshots have higher numbers. */
  readonly sequence: number;
  /** The metadata that was passed to `begin`. */
  readonly metadata: Uint8Array;
}

interface Header extends Snapshot {
  readonly length: number;
  readonly sum: number;
}

async function readHeader(file: DiskFile, sequence: number): Promise<Header> {
  const damaged = (what: string) => new SnapshotCorruptError(file.path, sequence, 0, what);
  const length = headerLength(await file.read(0, fixedHeaderBytes));
  if (typeof length === "string") throw damaged(length);
  const bytes = await file.read(0, length);
  if (bytes.length < length) throw damaged("the header is cut off");
  const header = decodeHeader(bytes);
  if (typeof header === "string") throw damaged(header);
  if (header.sequence !== sequence) throw damaged(`it is snapshot ${header.sequence} under another name`);
  return { ...header, length };
}

export async function readSnapshot(disk: Disk, path: string, sequence: number): Promise<Snapshot> {
  await using file = await disk.open(path);
  const { metadata } = await readHeader(file, sequence);
  return { sequence, metadata };
}

/** Yields the body from byte `from` on, in its stored pieces. Each piece is verified first. */
export async function* readBody(
  disk: Disk,
  path: string,
  sequence: number,
  from = 0,
): AsyncGenerator<Uint8Array, void> {
  await using file = await disk.open(path);
  let { length: at, sum } = await readHeader(file, sequence);
  const damaged = (what: string) => new SnapshotCorruptError(file.path, sequence, at, what);
  // All pieces but the last are full. Reading begins with the piece that has the byte before `from`, because that piece exists.
  const skipped = Math.max(0, Math.ceil(from / frameContentMax) - 1);
  if (skipped > 0) {
    const frameBytes = frameHeaderBytes + frameContentMax;
    at += skipped * frameBytes;
    // Each checksum continues the previous one.
    const before = await file.read(at - frameBytes, frameHeaderBytes);
    if (before.length < frameHeaderBytes) throw damaged("the file is cut off");
    sum = new DataView(before.buffer, before.byteOffset).getUint32(4, true);
  }
  for (let bodyBytes = skipped * frameContentMax; ;) {
    const bytes = await file.read(at, frameHeaderBytes + frameContentMax);
    if (bytes.length < frameHeaderBytes) throw damaged("the file is cut off");
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const length = view.getUint32(0, true);
    if (length === endSign) {
      // Nothing may follow the footer.
      if (bytes.length !== footerBytes || !isFooter(bytes, bodyBytes, sum))
        throw damaged("the footer is wrong");
      return;
    }
    if (length > frameContentMax || length === 0) throw damaged(`a piece claims ${length} bytes`);
    if (bytes.length < frameHeaderBytes + length) throw damaged("the file is cut off");
    const frame = bytes.subarray(0, frameHeaderBytes + length);
    sum = frameSum(frame, sum);
    if (view.getUint32(4, true) !== sum) throw damaged("the checksum of a piece is wrong");
    at += frame.length;
    const unwanted = Math.max(0, from - bodyBytes);
    bodyBytes += length;
    if (unwanted < length) yield frame.subarray(frameHeaderBytes + unwanted);
  }
}
