import type { Disk, DiskFile } from "@coterie/ports";
import { crc32 } from "#node/journal/checksum";
import { isFileNotFound, JournalCorruptError } from "../../errors.ts";
import { inside } from "../../path.ts";
import { endOf, type Segment, segmentPath } from "./segment.ts";

// A journal that has lost its first or last segment, or whose last segment was replaced by an older copy, is still a valid
// journal. Only a second file can show the loss. That file is written after each sync and is not synced itself, so it may lag
// behind after a power failure, but it never claims too much. If it is missing or damaged, it proves nothing.

/** The positions between which a journal had durable records. */
export interface Extent {
  readonly start: number;
  readonly end: number;
}

const fileName = "extent";
/** The start (8 bytes), the end (8) and a checksum (4), little-endian. */
const extentBytes = 20;

/** The stored extent of a journal; `undefined` if there is no valid one. */
export async function readExtent(disk: Disk, folder: string, identity: number): Promise<Extent | undefined> {
  try {
    await using file = await disk.open(inside(folder, fileName));
    const bytes = await file.read(0, extentBytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    if (bytes.length < extentBytes || view.getUint32(16, true) !== crc32(bytes.subarray(0, 16), identity))
      return undefined;
    return { start: view.getFloat64(0, true), end: view.getFloat64(8, true) };
  } catch (error) {
    if (isFileNotFound(error)) return undefined;
    throw error;
  }
}

/** Throws `JournalCorruptError` unless the segments, whose valid records end at position `end`, cover the extent. */
export function demandExtent(
  folder: string,
  extent: Extent,
  segments: readonly Segment[],
  end: number,
): void {
  const [first, last] = [segments[0], segments.at(-1)];
  const refuse = (base: number, offset: number, what: string): never => {
    const proof = `${inside(folder, fileName)} proves that the journal was durable from position ${extent.start} to ${extent.end}`;
    const advice = `To go on without the lost records where no other node has them, remove ${inside(folder, fileName)}`;
    throw new JournalCorruptError(segmentPath(folder, base), offset, `${what}, but ${proof}. ${advice}`);
  };
  if (first === undefined || last === undefined) return refuse(extent.start, 0, "the file is missing");
  if (extent.end > endOf(last)) refuse(endOf(last), 0, "the file is missing");
  if (extent.end > end) {
    const { base } = segments.findLast((segment) => segment.base < extent.end) ?? first;
    refuse(base, Math.max(0, end - base), "the records end here");
  }
  // An extent that ends in an earlier segment is outdated, and the journal may have been trimmed since.
  const current = segments.findLast((segment) => segment.base < end) ?? first;
  if (first.base > extent.start && extent.end > current.base) refuse(extent.start, 0, "the file is missing");
}

/** Keeps the stored extent of an open journal up to date. */
export class ExtentFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #identity: number;
  #start: number;
  #end: number;
  #file: DiskFile | undefined;
  #storing: Promise<void> = Promise.resolve();

  constructor(disk: Disk, folder: string, identity: number, { start, end }: Extent) {
    this.#disk = disk;
    this.#path = inside(folder, fileName);
    this.#identity = identity;
    this.#start = start;
    this.#end = end;
  }

  /** Called when the journal is durable up to `end`. After a failed write, the file only proves less. */
  extend(end: number): void {
    this.#end = end;
    this.#file?.write(0, [this.#encode()]).catch(() => {});
  }

  /**
   * Writes the extent durably, with a new start if one is given. Opens the file again, in case it was removed or replaced. If
   * that fails, removes the file, because a full disk must not prevent a trim.
   */
  store(start?: number): Promise<void> {
    const stored = this.#storing.then(async () => {
      this.#start = start ?? this.#start;
      const former = this.#file;
      this.#file = undefined;
      // Only the writes of one open file keep their order. A late write of the former one would bring back the old start.
      await former?.close();
      try {
        this.#file = await this.#disk.open(this.#path, { create: true });
        await Promise.all([this.#file.write(0, [this.#encode()]), this.#file.sync()]);
      } catch {
        await this.#disk.remove(this.#path);
      }
    });
    this.#storing = stored.catch(() => {});
    return stored;
  }

  #encode(): Uint8Array {
    const bytes = new Uint8Array(extentBytes);
    const view = new DataView(bytes.buffer);
    view.setFloat64(0, this.#start, true);
    view.setFloat64(8, this.#end, true);
    view.setUint32(16, crc32(bytes.subarray(0, 16), this.#identity), true);
    return bytes;
  }

  async close(): Promise<void> {
    await this.#storing;
    await this.#file?.close();
    this.#file = undefined;
  }
}
