import type { Disk } from "@coterie/ports";
import { isDiskFull, JournalFullError } from "../errors.ts";
import type { JournalSettings } from "./options.ts";
import { createSegment, endOf, type Segment } from "./segment.ts";

/** The segments of an open journal. Creates the next segment ahead of time and removes old segments. */
export class Segments {
  readonly #disk: Disk;
  readonly #settings: JournalSettings;
  /** Oldest first. Records are written to the last segment. */
  readonly #used: Segment[];
  #preparing: Promise<Segment> | undefined;
  #trimming: Promise<void> = Promise.resolve();

  constructor(disk: Disk, settings: JournalSettings, used: readonly Segment[]) {
    this.#disk = disk;
    this.#settings = settings;
    this.#used = [...used];
  }

  get start(): number {
    return this.#used[0]!.base;
  }

  get count(): number {
    return this.#used.length;
  }

  /** The segment that contains the byte at `position`; `undefined` if it was trimmed. */
  holding(position: number): Segment | undefined {
    return this.#used.findLast(({ base }) => base <= position);
  }

  /** Starts creating the next segment, unless that has already begun. `advance` reports any failure. */
  prepare(): void {
    if (this.#preparing) return;
    this.#preparing = this.#make();
    this.#preparing.catch(() => {});
  }

  /** Moves on to the next segment. Rejects with `JournalFullError` if there is no space, and may then be called again. */
  async advance(): Promise<Segment> {
    this.prepare();
    try {
      const next = await this.#preparing!.catch((error) => this.#makeAgain(error));
      this.#used.push(next);
      return next;
    } finally {
      this.#preparing = undefined;
    }
  }

  /** Removes the segments that end at or before `position`, but never the last segment. */
  trim(position: number): Promise<void> {
    const trimmed = this.#trimming.then(async () => {
      // One at a time and oldest first, because after a crash a gap would look like a lost segment.
      for (let oldest = this.#used[0]!; this.#used.length > 1; oldest = this.#used[0]!) {
        if (endOf(oldest) > position) return;
        await this.#disk.remove(oldest.path);
        await this.#disk.syncFolder(this.#settings.folder);
        this.#used.shift();
      }
    });
    this.#trimming = trimmed.catch(() => {});
    return trimmed;
  }

  /** Resolves when no creation or removal is in progress, whether they succeeded or not. */
  async settled(): Promise<void> {
    await this.#preparing?.catch(() => {});
    await this.#trimming;
  }

  /** Tries again if the disk was full when the segment was prepared: there may be space now. */
  async #makeAgain(error: unknown): Promise<Segment> {
    if (!isDiskFull(error)) throw error;
    try {
      return await this.#make();
    } catch (cause) {
      if (!isDiskFull(cause)) throw cause;
      const bytes = this.#settings.segmentBytes;
      throw new JournalFullError(
        `the disk has no space for another segment of ${bytes} bytes, and earlier records are safe: ${(cause as Error).message}`,
        { cause },
      );
    }
  }

  #make(): Promise<Segment> {
    const { folder, identity, segmentBytes: bytes } = this.#settings;
    return createSegment(this.#disk, folder, { base: endOf(this.#used.at(-1)!), bytes, identity });
  }
}
