import type { Archive } from "../format/archive.ts";
import {
  type Base,
  type BaseName,
  baseName,
  folders,
  type Link,
  parseBaseName,
  partName,
  segmentName,
} from "../format/layout.ts";
import { isDamage } from "../format/objects.ts";
import { listSpans, type Span } from "../format/stored-segments.ts";

/** An object that is missing or damaged. */
export interface Loss {
  /** The last segment of a hole, or the `first` of a base. */
  readonly number: number;
  readonly text: string;
}

export interface Stock {
  readonly bases: readonly BaseName[];
  /** The bases from which at least their first point can be restored. */
  readonly complete: readonly Base[];
  readonly losses: readonly Loss[];
}

/** Compares a bucket's listings with the objects that its bases need. Downloads only the description of each base, once. */
export class Inventory {
  readonly #bases: Map<string, Base> = new Map();

  /** Call this before deleting the objects before the segment `first`. */
  forgetBefore(first: number): void {
    for (const [name, base] of this.#bases) if (base.first < first) this.#bases.delete(name);
  }

  async take(archive: Archive, { number: last, header }: Link): Promise<Stock> {
    const bases = await archive.bases();
    const listed = new Set(bases.map(baseName));
    for await (const name of archive.names(folders.parts)) listed.add(name);
    const losses: Loss[] = [];
    for (const name of bases)
      try {
        if (!this.#bases.has(baseName(name))) this.#bases.set(baseName(name), await archive.base(name));
      } catch (error) {
        if (!isDamage(error)) throw error;
        losses.push({ number: name.first, text: error.message });
      }
    const named = parseBaseName(header.base ?? "");
    if (named && named.first > (bases.at(-1)?.first ?? 0))
      losses.push({ number: named.first, text: archive.missing(header.base!).message });
    const holes = bases[0] ? await findHoles(archive, bases[0].first, last) : [];
    const complete: Base[] = [];
    for (const [name, base] of this.#bases) {
      const names = [name, ...Array.from({ length: base.parts }, (_, part) => partName(base, part))];
      const missing = names.find((one) => !listed.has(one));
      if (missing !== undefined) losses.push({ number: base.first, text: archive.missing(missing).message });
      else if (holes.every((hole) => hole.last < base.first || hole.first > base.point)) complete.push(base);
    }
    for (const hole of holes) {
      const text =
        hole.first === hole.last
          ? archive.missing(segmentName(hole.first)).message
          : `The segments ${hole.first} to ${hole.last} of ${archive.url} are missing.`;
      losses.push({ number: hole.last, text });
    }
    return { bases, complete: complete.sort((a, b) => a.first - b.first), losses };
  }
}

async function findHoles(archive: Archive, first: number, last: number): Promise<Span[]> {
  const holes: Span[] = [];
  let next = first;
  for await (const span of listSpans(archive, first)) {
    if (span.first > next) holes.push({ first: next, last: span.first - 1 });
    next = span.last + 1;
    if (next > last) break;
  }
  return next > last ? holes : [...holes, { first: next, last }];
}
