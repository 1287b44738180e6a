import { firstWhere } from "@coterie/state-machine";
import { type Bytes, contains, type KeyRange } from "../key-range.ts";

/** A range that a shard owns or has owned. The shard made all changes to its keys after revision `since`, up to `until`. */
export interface OwnedRange extends KeyRange {
  readonly since: number;
  /** Null while the shard owns the range. */
  readonly until: number | null;
}

/** The ranges that a shard owns, in key order, and its former ranges, if their revisions can still be read. Immutable. */
export class OwnedRanges {
  readonly now: readonly OwnedRange[];
  readonly past: readonly OwnedRange[];

  constructor(now: readonly OwnedRange[], past: readonly OwnedRange[] = []) {
    this.now = now;
    this.past = past;
  }

  /** The range that contains the key at a revision, by default the latest. */
  find(key: Bytes, revision: number = Number.POSITIVE_INFINITY): OwnedRange | undefined {
    const found = this.now[this.#firstBehind(key) - 1];
    if (found && contains(found, key) && found.since <= revision) return found;
    if (revision === Number.POSITIVE_INFINITY) return undefined;
    return this.past.find((held) => held.since <= revision && revision <= held.until! && contains(held, key));
  }

  /** Whether the shard owned the whole range at a revision, by default the latest. */
  has({ from, to }: KeyRange, revision?: number): boolean {
    for (let key: Bytes | null = from; ;) {
      const held = this.find(key, revision);
      if (!held) return false;
      if (held.to === null || (to !== null && held.to >= to)) return true;
      key = held.to;
    }
  }

  add({ from, to }: KeyRange, since: number): OwnedRanges {
    const at = this.#firstBehind(from);
    const received = { from, to, since, until: null };
    return new OwnedRanges(joined([...this.now.slice(0, at), received, ...this.now.slice(at)]), this.past);
  }

  /** The shard must own the whole range. */
  remove({ from, to }: KeyRange, until: number): OwnedRanges {
    const [now, past]: [OwnedRange[], OwnedRange[]] = [[], [...this.past]];
    for (const held of this.now) {
      if ((held.to !== null && held.to <= from) || (to !== null && held.from >= to)) {
        now.push(held);
        continue;
      }
      const start = held.from < from ? from : held.from;
      const end = to === null || (held.to !== null && held.to < to) ? held.to : to;
      if (held.from < start) now.push({ ...held, to: start });
      past.push({ from: start, to: end, since: held.since, until });
      if (end !== held.to) now.push({ ...held, from: end! });
    }
    return new OwnedRanges(now, past);
  }

  /** Discards ranges that the shard owned only before this revision. */
  compact(compacted: number): OwnedRanges {
    // `since` is needed only as long as earlier revisions can be read. With `since` 0, adjacent ranges can be merged.
    const now = this.now.map((held) => (held.since <= compacted ? { ...held, since: 0 } : held));
    return new OwnedRanges(
      joined(now),
      this.past.filter(({ until }) => until! >= compacted),
    );
  }

  /** The index of the first range that starts after the key. */
  #firstBehind(key: Bytes): number {
    return firstWhere(0, this.now.length, (at) => this.now[at]!.from > key);
  }
}

/** Merges adjacent ranges with the same `since`. */
function joined(ranges: readonly OwnedRange[]): OwnedRange[] {
  const result: OwnedRange[] = [];
  for (const held of ranges) {
    const before = result.at(-1);
    if (before && before.to === held.from && before.since === held.since)
      result[result.length - 1] = { ...before, to: held.to };
    else result.push(held);
  }
  return result;
}

/** A part of a range that one shard owned. */
export interface Part {
  readonly keys: KeyRange;
  /** The index of the shard. */
  readonly shard: number;
  readonly held: OwnedRange;
}

/**
 * The shards that owned the parts of a range at a revision (by default the latest), in key order. `isWhole` is false if some
 * keys have no known owner, because they are migrating or the revision can no longer be read.
 */
export function partsOf(
  shards: readonly OwnedRanges[],
  keys: KeyRange,
  revision?: number,
): { readonly parts: readonly Part[]; readonly isWhole: boolean } {
  const parts: Part[] = [];
  for (let from: Bytes = keys.from; ;) {
    const shard = shards.findIndex((one) => one.find(from, revision) !== undefined);
    if (shard < 0) return { parts, isWhole: false };
    const held = shards[shard]!.find(from, revision)!;
    const isLast = held.to === null || (keys.to !== null && held.to >= keys.to);
    parts.push({ keys: { from, to: isLast ? keys.to : held.to }, shard, held });
    if (isLast) return { parts, isWhole: true };
    from = held.to!;
  }
}
