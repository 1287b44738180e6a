import type { Archive } from "../format/archive.ts";
import { segmentName } from "../format/layout.ts";
import { isDamage, objectBytes } from "../format/objects.ts";
import { largeBytes } from "../format/recent-segments.ts";
import { decodeHeader } from "../format/segment.ts";
import {
  encodeMerged,
  endOf,
  listMerged,
  listSingles,
  mergedName,
  mergedSegmentsMax,
  type Span,
} from "../format/stored-segments.ts";
import { steadyTimeOf } from "./retention.ts";

/** Fewer segments wait for more. The same number of the latest segments stay single, whatever the clocks say. */
const segmentsMin = 32;
const strideMax = 1_024;

export interface MergeWork extends Span {
  /** Segments after this steady time stay single. */
  readonly until: number;
  /** Called for a segment that cannot be read. Returns whether to continue after it. */
  readonly onDamage: (number: number, error: Error) => boolean;
  readonly hasTime: () => boolean;
}

/** Copies small segments into merged objects. It deletes nothing, so an interruption or a second merger does no harm. */
export class Merger {
  #next = 0;
  /** Listings have no sizes. So among large segments, the merger takes ever longer steps. */
  #stride = 1;

  async merge(archive: Archive, work: MergeWork): Promise<void> {
    const last = work.last - segmentsMin;
    const goesOn = (): boolean => last - this.#next >= segmentsMin && work.hasTime();
    this.#next = Math.max(this.#next, work.first);
    if (!goesOn()) return;
    this.#next = Math.max(this.#next, endOf(await listMerged(archive, this.#next)) + 1);
    while (goesOn()) {
      const first = this.#next;
      const { segments, end } = await read(archive, { first, last }, work.until);
      if (end === "recent" && segments.length < segmentsMin) return;
      if (segments.length > 1)
        await archive.create(
          mergedName({ first, last: first + segments.length - 1 }),
          encodeMerged(segments),
          true,
        );
      this.#next = Math.min(last + 1, first + (end === "large" ? this.#stride : segments.length));
      this.#stride = end === "large" ? Math.min(2 * this.#stride, strideMax) : 1;
      archive.recent.forgetBefore(this.#next);
      if (end === "recent") return;
      if (end instanceof Error) {
        // The previous uploader may have merged the segment just now.
        if ((await listMerged(archive, this.#next, this.#next)).length > 0 || !work.onDamage(this.#next, end))
          return;
        this.#next = (await listSingles(archive, this.#next + 1).next()).value ?? last;
      }
    }
  }
}

/** Reads the segments for one merged object, and says why there are no more. */
async function read(
  archive: Archive,
  { first, last }: Span,
  until: number,
): Promise<{ segments: Buffer[]; end: "full" | "large" | "recent" | Error }> {
  const segments: Buffer[] = [];
  let total = 0;
  try {
    for await (const bytes of singles(archive, first, Math.min(last, first + mergedSegmentsMax - 1))) {
      if (steadyTimeOf(decodeHeader(bytes)) > until) return { segments, end: "recent" };
      if (bytes.length >= largeBytes && segments.length < segmentsMin)
        return { segments, end: total === 0 ? "large" : "full" };
      total += bytes.length;
      if (total > objectBytes) return { segments, end: "full" };
      segments.push(bytes);
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
    return { segments, end: error };
  }
  return { segments, end: "full" };
}

async function* singles(archive: Archive, first: number, last: number): AsyncIterable<Buffer> {
  for (let next = first; next <= last;) {
    const names: string[] = [];
    // Nothing is read ahead until the first segment has proved to be small.
    const end = next === first ? first : last;
    while (next <= end && !archive.recent.get(next)) names.push(segmentName(next++));
    if (names.length > 0) yield* archive.readAll(names);
    else yield archive.recent.get(next++)!;
  }
}
