import {
  type Base,
  type BaseName,
  baseName,
  folders,
  numberIn,
  parseBaseName,
  partName,
  segmentName,
} from "./layout.ts";
import { Objects } from "./objects.ts";
import { decodeSegment, encodeSegment, type Segment } from "./segment.ts";

export { type ArchiveSettings, BucketError, objectBytes } from "./objects.ts";

/** The segments and bases of a continuous backup. Every method throws `ClusterBackupError`, or the signal's reason. */
export class Archive extends Objects {
  demandConditionalWrites(): Promise<void> {
    return this.demandSupport();
  }

  /** Resolves with false if another writer has appended a segment with this number. */
  append(segment: Segment): Promise<boolean> {
    return this.create(segmentName(segment.number), encodeSegment(segment));
  }

  async segment(number: number): Promise<Segment> {
    return decodeSegment(number, await this.read(segmentName(number)));
  }

  /** Reads the segments from `first` to `last`, a few at a time. */
  async *segments(first: number, last: number): AsyncIterable<Segment> {
    const names = Array.from({ length: last - first + 1 }, (_, i) => segmentName(first + i));
    let number = first;
    for await (const bytes of this.readAll(names)) yield decodeSegment(number++, bytes);
  }

  /** The numbers of the segments from `first` on. */
  async *numbers(first: number): AsyncIterable<number> {
    for await (const name of this.names(folders.log, first > 0 ? segmentName(first - 1) : "")) {
      const number = numberIn(name);
      if (number !== undefined) yield number;
    }
  }

  /** The number of the last segment; undefined if there is none. The search begins at `hint`. */
  async lastNumber(hint = 0): Promise<number | undefined> {
    let last: number | undefined;
    for await (const number of this.numbers(hint)) last = number;
    return last ?? (hint > 0 ? this.lastNumber() : undefined);
  }

  /** The complete bases, oldest first. */
  async bases(): Promise<BaseName[]> {
    const bases: (BaseName | undefined)[] = [];
    for await (const name of this.names(folders.bases)) bases.push(parseBaseName(name));
    return bases.filter((base) => base !== undefined);
  }

  async base(name: BaseName): Promise<Base> {
    return JSON.parse(String(await this.read(baseName(name)))) as Base;
  }

  async addPart(
    base: Pick<Base, "first" | "id">,
    part: number,
    chunks: readonly Uint8Array[],
  ): Promise<void> {
    await this.create(partName(base, part), chunks, true);
  }

  /** Call this once the parts and the segment `base.point` are stored. */
  async addBase(base: Base): Promise<void> {
    await this.create(baseName(base), [Buffer.from(JSON.stringify(base))]);
  }

  /** The bytes of a base. */
  parts(base: Base): AsyncIterable<Uint8Array> {
    return this.readAll(Array.from({ length: base.parts }, (_, part) => partName(base, part)));
  }

  /** Deletes the objects before a base. The bases go first, so that an interruption leaves no base without its data. */
  async removeBefore({ first }: BaseName, signal: AbortSignal): Promise<void> {
    for (const base of await this.bases()) if (base.first < first) await this.remove(baseName(base));
    for (const folder of [folders.parts, folders.log])
      for await (const name of this.names(folder)) {
        signal.throwIfAborted();
        const number = numberIn(name);
        if (number !== undefined && number >= first) break;
        if (number !== undefined) await this.remove(name);
      }
  }
}
