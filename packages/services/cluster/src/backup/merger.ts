import { segmentName } from "./layout.ts";
import { isDamage, type Objects, objectBytes } from "./objects.ts";
import { steadyTimeOf } from "./retention.ts";
import { decodeHeader } from "./segment.ts";
import {
  encodeMerged,
  endOf,
  listMerged,
  listSingles,
  mergedName,
  mergedSegmentsMax,
  type Span,
} from "./stored-segments.ts";

/** Fewer segments wait for more. The same number of the latest segments stay single, whatever the clocks say. */
const segmentsMin = 32;
/** A segment of this size is not worth a download and a second upload. */
const largeBytes = 2 ** 18;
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

  async merge(objects: Objects, work: MergeWork): Promise<void> {
    const last = work.last - segmentsMin;
    const goesOn = (): boolean => last - this.#next >= segmentsMin && work.hasTime();
    this.#next = Math.max(this.#next, work.first);
    if (!goesOn()) return;
    this.#next = Math.max(this.#next, endOf(await listMerged(objects, this.#next)) + 1);
    while (goesOn()) {
      const first = this.#next;
      const { segments, end } = await read(objects, { first, last }, work.until);
      if (end === "recent" && segments.length < segmentsMin) return;
      if (segments.length > 1)
        await objects.create(
          mergedName({ first, last: first + segments.length - 1 }),
          encodeMerged(segments),
          true,
        );
      this.#next = Math.min(last + 1, first + (end === "large" ? this.#stride : segments.length));
      this.#stride = end === "large" ? Math.min(2 * this.#stride, strideMax) : 1;
      if (end === "recent") return;
      if (end instanceof Error) {
        // The previous uploader may have merged the segment just now.
        if ((await listMerged(objects, this.#next, this.#next)).length > 0 || !work.onDamage(this.#next, end))
          return;
        this.#next = (await listSingles(objects, this.#next + 1).next()).value ?? last;
      }
    }
  }
}

/** Reads the segments for one merged object, and says why there are no more. */
async function read(
  objects: Objects,
  { first, last }: Span,
  until: number,
): Promise<{ segments: Buffer[]; end: "full" | "large" | "recent" | Error }> {
  const segments: Buffer[] = [];
  const length = Math.min(last + 1 - first, mergedSegmentsMax);
  const names = Array.from({ length }, (_, i) => segmentName(first + i));
  let total = 0;
  try {
    // Nothing is read ahead until the first segment has proved to be small.
    for (const some of [names.slice(0, 1), names.slice(1)])
      for await (const bytes of objects.readAll(some)) {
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
