// Finds and reads segments, whether they are single objects or merged ones. The uploader may merge them at any time.
import { folders, numberIn, segmentName } from "./layout.ts";
import { isDamage, type Objects } from "./objects.ts";

/** Consecutive segments. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

/*
 * The object merged/000000001234-000000002345 has these segments unchanged, each after its length (32 bits, little endian). The
 * objects of two uploaders may overlap. Readers prefer them to single segments, because a former uploader that was paused may
 * write to a name that merging has freed.
 */
const folder = "merged/";
/** Part of the format: a search for a segment begins this far before it. */
export const mergedSegmentsMax = 2_000;
const namesPerListing = 1_000;

const digits = (number: number): string => String(number).padStart(12, "0");

export const mergedName = ({ first, last }: Span): string => `${folder}${digits(first)}-${digits(last)}`;

export function encodeMerged(segments: readonly Uint8Array[]): Uint8Array[] {
  return segments.flatMap((bytes) => {
    const length = Buffer.alloc(4);
    length.writeUInt32LE(bytes.length);
    return [length, bytes];
  });
}

function decodeMerged(bytes: Buffer): Buffer[] {
  const segments: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += 4 + segments.at(-1)!.length)
    segments.push(bytes.subarray(at + 4, at + 4 + bytes.readUInt32LE(at)));
  return segments;
}

/** The merged objects that have any of these segments, in the order of their first segments. */
export async function listMerged(
  objects: Objects,
  first: number,
  last: number = Number.POSITIVE_INFINITY,
): Promise<Span[]> {
  const spans: Span[] = [];
  for await (const name of objects.names(
    folder,
    `${folder}${digits(Math.max(0, first - mergedSegmentsMax))}`,
  )) {
    const match = /^merged\/(\d{12})-(\d{12})$/.exec(name);
    if (!match) continue;
    const span = { first: Number(match[1]), last: Number(match[2]) };
    if (span.first > last) break;
    if (span.last >= first) spans.push(span);
  }
  return spans;
}

export const endOf = (spans: readonly Span[]): number =>
  spans.reduce((end, { last }) => Math.max(end, last), 0);

/** The numbers of the single segments from `first` on. */
export async function* listSingles(objects: Objects, first: number): AsyncGenerator<number, undefined> {
  for await (const name of objects.names(folders.log, first > 0 ? segmentName(first - 1) : "")) {
    const number = numberIn(name);
    if (number !== undefined) yield number;
  }
}

/** The segments from `first` on, in order and without overlaps. */
export async function* listSpans(objects: Objects, first: number): AsyncIterable<Span> {
  const none = Number.POSITIVE_INFINITY;
  let merged = await listMerged(objects, first);
  let [singles, single] = [listSingles(objects, first), first - 1];
  for (let next = first, at = 0; next < none;) {
    const span = merged[at];
    if (span && span.first <= next) {
      if (span.last >= next) yield { first: next, last: span.last };
      next = Math.max(next, span.last + 1);
      at++;
      continue;
    }
    // A bucket that denies deletes keeps all single segments.
    if (next - single > namesPerListing) singles = listSingles(objects, next);
    while (single < next) single = (await singles.next()).value ?? none;
    if (single === next) yield { first: next, last: next++ };
    else {
      // The segment may have been merged between the two listings.
      if (!span) [merged, at] = [await listMerged(objects, next), 0];
      next = Math.max(next, Math.min(single, merged[at]?.first ?? none));
    }
  }
}

/** The number of the last segment. Undefined if there is none from `first` on. */
export async function findLast(objects: Objects, first: number): Promise<number | undefined> {
  let last = endOf(await listMerged(objects, first));
  for await (const number of listSingles(objects, Math.max(first, last))) last = number;
  return last > 0 ? last : undefined;
}

interface Source {
  readonly name: string;
  readonly merged?: Span;
}

function* sourcesOf(first: number, last: number, spans: readonly Span[]): Generator<Source, undefined> {
  let next = first;
  for (const merged of spans) {
    while (next < merged.first) yield { name: segmentName(next++) };
    if (next <= Math.min(last, merged.last)) yield { name: mergedName(merged), merged };
    next = Math.max(next, merged.last + 1);
  }
  while (next <= last) yield { name: segmentName(next++) };
}

function* namesOf(sources: Iterable<Source>): Iterable<string> {
  for (const { name } of sources) yield name;
}

/** The bytes of the segments from `first` to `last`. Reports damage only if no object has an intact copy of a segment. */
export async function* readSegments(objects: Objects, first: number, last: number): AsyncIterable<Buffer> {
  const failed = new Set<string>();
  let damage: Error | undefined;
  for (let next = first; next <= last;) {
    const spans = (await listMerged(objects, next, last)).filter((span) => !failed.has(mergedName(span)));
    const sources = sourcesOf(next, last, spans);
    let source = sources.next().value!;
    if (failed.has(source.name)) throw damage;
    try {
      for await (const bytes of objects.readAll(namesOf(sourcesOf(next, last, spans)))) {
        const { merged } = source;
        const segments = merged
          ? decodeMerged(bytes).slice(next - merged.first, last + 1 - merged.first)
          : [bytes];
        yield* segments;
        next += segments.length;
        [source, damage] = [sources.next().value!, undefined];
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      failed.add(source.name);
      damage ??= error;
    }
  }
}
