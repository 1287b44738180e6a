import type { Disk } from "@coterie/ports";
import { inside } from "../../path.ts";
import type { JournalSettings } from "../options.ts";
import { reservedSegments, reserveName, writeZeros } from "./segment.ts";

/** From this average size of writes, the zeros of a segment cost more than they save in syncs. */
const averageBytesMin = 128 * 1024;
/** The average mostly reflects this many recent writes. */
const averagedWrites = 16;
/** A disk has plenty of room if both this many bytes and this many segments fit. */
const freeBytesMin = 2 ** 30;
const freeSegmentsMin = 64;

/**
 * Decides whether the next segment may be sparse. Such a segment has no zeros written to it, and so reserves no disk space. A
 * node needs some space to get out of a full disk, so one file holds that space for all sparse segments.
 */
export class SparsePolicy {
  readonly #disk: Disk;
  readonly #segmentBytes: number;
  readonly #reservePath: string;
  #isAllowed: boolean;
  #averageBytes = 0;
  /** The creation of the reserve, and later its removal. Never rejects. */
  #reserving: Promise<void> | undefined;

  constructor(disk: Disk, { room, clock, folder, segmentBytes }: JournalSettings) {
    this.#disk = disk;
    this.#segmentBytes = segmentBytes;
    this.#reservePath = inside(folder, reserveName);
    // A write to a sparse segment must be able to wait for room. Journals that are tuned for speed also have a clock.
    this.#isAllowed = room !== undefined && clock !== undefined && disk.freeBytes !== undefined;
  }

  noteWrite(bytes: number): void {
    this.#averageBytes += (bytes - this.#averageBytes) / averagedWrites;
  }

  /** Called when the disk was full. Gives up the reserve. The free space cannot be trusted after that, because it ignores quotas. */
  forbid(): void {
    if (!this.#isAllowed) return;
    this.#isAllowed = false;
    this.#reserving = this.#reserving?.then(() => this.#removeReserve());
  }

  get isWanted(): boolean {
    return this.#isAllowed && this.#averageBytes >= averageBytesMin;
  }

  /** Resolves with whether the disk has plenty of room and the reserve exists. Creates the reserve at the first opportunity. */
  async secureRoom(): Promise<boolean> {
    const freeBytes = await this.#disk.freeBytes!().catch(() => 0);
    if (!this.#isAllowed || freeBytes < Math.max(freeBytesMin, freeSegmentsMin * this.#segmentBytes))
      return false;
    this.#reserving ??= this.#createReserve().catch(() => {
      this.#isAllowed = false;
      return this.#removeReserve();
    });
    await this.#reserving;
    return this.#isAllowed;
  }

  /** Keeps the reserve, because the disk may be full at the next start. */
  async close(): Promise<void> {
    await this.#reserving;
  }

  async #createReserve(): Promise<void> {
    await using file = await this.#disk.open(this.#reservePath, { create: true });
    await writeZeros(file, reservedSegments * this.#segmentBytes);
    await file.sync();
  }

  #removeReserve(): Promise<void> {
    return this.#disk.remove(this.#reservePath).catch(() => {});
  }
}
