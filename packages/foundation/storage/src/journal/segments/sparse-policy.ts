import type { Disk } from "@coterie/ports";
import type { JournalSettings } from "../options.ts";

/** From this average size of writes, the zeros of a segment cost more than they save in syncs. */
const averageBytesMin = 128 * 1024;
/** The average mostly reflects this many recent writes. */
const averagedWrites = 16;
/** A disk has plenty of room if both this many bytes and this many segments fit. */
const freeBytesMin = 2 ** 30;
const freeSegmentsMin = 64;

/** Decides whether the next segment may be sparse. Such a segment has no zeros written to it, and so reserves no disk space. */
export class SparsePolicy {
  readonly #disk: Disk;
  readonly #segmentBytes: number;
  #isAllowed: boolean;
  #averageBytes = 0;

  constructor(disk: Disk, { room, clock, segmentBytes }: JournalSettings) {
    this.#disk = disk;
    this.#segmentBytes = segmentBytes;
    // A write to a sparse segment must be able to wait for room, and an unused one gets its zeros from a timer.
    this.#isAllowed = room !== undefined && clock !== undefined && disk.freeBytes !== undefined;
  }

  noteWrite(bytes: number): void {
    this.#averageBytes += (bytes - this.#averageBytes) / averagedWrites;
  }

  /** Called when the disk was full. The free space cannot be trusted after that, because it ignores quotas. */
  forbid(): void {
    this.#isAllowed = false;
  }

  get isWanted(): boolean {
    return this.#isAllowed && this.#averageBytes >= averageBytesMin;
  }

  /** False if the disk cannot tell. */
  async hasPlentyOfRoom(): Promise<boolean> {
    const freeBytes = await this.#disk.freeBytes!().catch(() => 0);
    return this.#isAllowed && freeBytes >= Math.max(freeBytesMin, freeSegmentsMin * this.#segmentBytes);
  }
}
