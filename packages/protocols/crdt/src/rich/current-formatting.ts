import { firstIndex, getOrCreate } from "../collections.ts";
import type { Sequence } from "../sequence/sequence.ts";
import { type Anchor, hasContent, isReceipt, NOTHING } from "./mark.ts";
import type { AppliedMark, RichUnits } from "./rich-units.ts";
import { compareMarks, type FormattedRange, type Interval, type MarkId, runsOf } from "./runs.ts";

const BUCKET_SIZE_MAX = 96;

/**
 * A mark and the range in which it can win, relative to its bucket's offset. NaN means that a position must be looked up again.
 *
 * Marks with the same name and the same end form a chain, in the order in which they win. The range of each ends where the next
 * begins. Otherwise, all marks that were set at the end of a growing text would overlap there.
 */
interface Cached {
  readonly mark: AppliedMark;
  bucket: Bucket;
  from: number;
  to: number;
  older: Cached | undefined;
  newer: Cached | undefined;
}

/**
 * Marks that start close to each other. None of them starts before `from` or ends after `to`.
 *
 * The marks of a deleted passage all have one index. When text is inserted there, only the outermost anchors of such a bucket are
 * looked up, unless the text lies between them.
 */
interface Bucket {
  readonly marks: Cached[];
  from: number;
  to: number;
  offset: number;
  /** The relative position of all marks, if text has been inserted there since the last lookup. */
  pile: number | undefined;
  outermost: readonly [first: Anchor, last: Anchor] | undefined;
}

/** The marks with one name. */
interface Named {
  count: number;
  /** A mark that removes the attribute, but hides no mark outside its chain. Its range is empty. */
  idle: Cached | undefined;
}

/**
 * The current formatting of a text. From the first lookup on, the positions of its marks are cached in buckets. When the text
 * changes, later buckets are shifted as a whole, and only positions directly at the change are looked up again.
 */
export class CurrentFormatting {
  readonly #sequence: Sequence;
  readonly #units: RichUnits;
  readonly #snap: (index: number) => number;
  readonly #buckets: Bucket[] = [];
  /** By the index of the mark; undefined if it was removed. */
  readonly #cached: (Cached | undefined)[] = [];
  /** The newest mark of each chain. */
  readonly #chains = new Map<string, Cached>();
  readonly #names = new Map<string, Named>();
  /** The marks with content that may no longer format any character, each with an index near which it may still do so. */
  readonly #suspects = new Map<Cached, number>();
  readonly #loaded: number;

  /** `snap` must return the index before the pair for an index inside a surrogate pair, and any other index unchanged. */
  constructor(sequence: Sequence, units: RichUnits, snap: (index: number) => number) {
    this.#sequence = sequence;
    this.#units = units;
    this.#snap = snap;
    this.#loaded = units.marks.length;
  }

  /** A range, split into parts whose characters have equal formatting. */
  ranges(from: number, to: number): FormattedRange[] {
    this.#cacheNewMarks();
    return runsOf(this.#overlapping(from, to), from, to, this.#sequence.replicas);
  }

  /** The marks with a name that win in a range, or would win without `made` and all later marks, with their whole ranges. */
  stack(name: string, from: number, to: number, made: MarkId): Interval[] {
    this.#cacheNewMarks();
    const found = new Map<Cached, Interval>();
    const named = this.#overlapping(from, to).filter(({ mark }) => mark.name === name);
    for (const first of [this.#names.get(name)?.idle, ...named])
      for (let one = first; one !== undefined && !found.has(one); one = one.older) {
        const interval = this.intervalOf(one.mark);
        found.set(one, interval);
        if (interval.from <= from && this.#compare(one.mark, made) < 0) break;
      }
    return [...found.values()].filter((one) => one.from < to && one.to > from);
  }

  intervalOf(mark: AppliedMark): Interval {
    return { from: this.#indexOf(mark.start, 0), to: this.#indexOf(mark.end, this.#sequence.length), mark };
  }

  /** Whether `takeUnused` may return a mark. */
  get mayHaveUnused(): boolean {
    const { marks, hasContentMarks } = this.#units;
    return hasContentMarks && (this.#suspects.size > 0 || this.#cached.length < marks.length);
  }

  /** The marks with content that have stopped formatting any character since the last call. */
  takeUnused(): AppliedMark[] {
    this.#cacheNewMarks();
    const unused: AppliedMark[] = [];
    for (const [one, near] of this.#suspects) if (!this.#wins(one, near)) unused.push(one.mark);
    this.#suspects.clear();
    return unused;
  }

  /** Whether a mark wins at any character. The search widens from `near`, because a long mark may overlap many others. */
  #wins(one: Cached, near: number): boolean {
    this.#refresh(one.bucket);
    const end = Math.min(one.to, this.#sequence.length);
    const middle = Math.max(one.from, Math.min(near, end));
    for (let width = 1; ; width *= 4) {
      const [from, to] = [Math.max(one.from, middle - width), Math.min(end, middle + width)];
      const later = this.#overlapping(from, to).filter(
        ({ mark }) => mark.name === one.mark.name && this.#compare(mark, one.mark) > 0,
      );
      let covered = from;
      for (const other of later.sort((a, b) => a.from - b.from))
        if (other.from <= covered) covered = Math.max(covered, other.to);
      if (covered < to) return true;
      if (from === one.from && to === end) return false;
    }
  }

  /** The marks that may win in a range. Their positions are absolute until the next change. */
  #overlapping(from: number, to: number): Cached[] {
    const found: Cached[] = [];
    for (const bucket of this.#buckets) {
      if (bucket.from >= to || bucket.to <= from) continue;
      this.#locatePile(bucket);
      if (bucket.from === bucket.to) continue;
      this.#refresh(bucket);
      for (const one of bucket.marks)
        if (one.from < to && one.to > from && one.from < one.to) found.push(one);
    }
    return found;
  }

  #cacheNewMarks(): void {
    const units = this.#units;
    // Reading the tree applies the open edit, which shifts the cached positions.
    if (units.marks.length === 0 || this.#sequence.tree.isEmpty) return;
    units.onStep ??= (index, removed, inserted) => this.#shift(index, removed, inserted);
    units.onMarkRemoved ??= (mark) => this.#remove(mark);
    while (this.#cached.length < units.marks.length) {
      const mark = units.marks[this.#cached.length]!;
      this.#cached.push(units.isInEffect(mark) && !isReceipt(mark) ? this.#add(mark) : undefined);
    }
  }

  #add(mark: AppliedMark): Cached {
    const { from, to } = this.intervalOf(mark);
    const named = getOrCreate(this.#names, mark.name, (): Named => ({ count: 0, idle: undefined }));
    const isLoaded = mark.index < this.#loaded;
    if (!isLoaded && named.count > 0 && this.#units.hasContentMarks)
      for (const other of this.#overlapping(from, to))
        if (other.mark.name === mark.name && this.#compare(other.mark, mark) < 0) this.#suspect(other, to);
    const buckets = this.#buckets;
    if (buckets.length === 0)
      buckets.push({ marks: [], from, to, offset: 0, pile: undefined, outermost: undefined });
    const at = firstIndex(1, buckets.length, (at) => buckets[at]!.from > from) - 1;
    const bucket = buckets[at]!;
    this.#locatePile(bucket);
    const one: Cached = {
      mark,
      bucket,
      from: from - bucket.offset,
      to: NaN,
      older: undefined,
      newer: undefined,
    };
    bucket.marks.push(one);
    let older = this.#chains.get(chainOf(mark));
    let newer: Cached | undefined;
    for (; older !== undefined && this.#compare(older.mark, mark) > 0; older = older.older) newer = older;
    const { idle } = named;
    named.idle = mark.value === NOTHING && named.count === (older ? 1 : 0) ? one : undefined;
    named.count++;
    this.#link(older, one, mark);
    this.#link(one, newer, mark);
    this.#lookUpEnd(idle);
    // An undo can put a value below another replica's mark, for that replica's undo. Without characters, it has no such use.
    if (isLoaded || !mark.isBackdated || from >= to) this.#suspect(one, from);
    if (bucket.marks.length > BUCKET_SIZE_MAX) {
      const marks = bucket.marks.sort((a, b) => a.from - b.from).splice(BUCKET_SIZE_MAX / 2);
      const second = { ...bucket, marks };
      for (const moved of marks) moved.bucket = second;
      buckets.splice(at + 1, 0, second);
      for (const half of [bucket, second]) this.#refresh(half);
    }
    return one;
  }

  #remove(mark: AppliedMark): void {
    const one = this.#cached[mark.index];
    if (one === undefined) return;
    this.#cached[mark.index] = undefined;
    this.#suspects.delete(one);
    const { marks } = one.bucket;
    marks.splice(marks.indexOf(one), 1);
    if (marks.length === 0) this.#buckets.splice(this.#buckets.indexOf(one.bucket), 1);
    this.#names.get(mark.name)!.count--;
    this.#link(one.older, one.newer, mark);
  }

  /** Makes two marks neighbors in the chain of `member`. */
  #link(older: Cached | undefined, newer: Cached | undefined, member: AppliedMark): void {
    if (older) older.newer = newer;
    if (newer) newer.older = older;
    else if (older) this.#chains.set(chainOf(member), older);
    else this.#chains.delete(chainOf(member));
    this.#lookUpEnd(older);
  }

  #lookUpEnd(one: Cached | undefined): void {
    if (one === undefined) return;
    one.to = NaN;
    one.bucket.outermost = undefined;
    this.#refresh(one.bucket);
  }

  #suspect(one: Cached, near: number): void {
    if (hasContent(one.mark)) this.#suspects.set(one, near);
  }

  /** Makes all positions of a bucket known and absolute, and its bounds exact. */
  #refresh(bucket: Bucket): void {
    this.#locatePile(bucket);
    const { offset } = bucket;
    let [from, to] = [Infinity, 0];
    for (const one of bucket.marks) {
      one.from = Number.isNaN(one.from) ? this.#indexOf(one.mark.start, 0) : one.from + offset;
      one.to = Number.isNaN(one.to) ? Math.max(one.from, this.#endOf(one)) : one.to + offset;
      from = Math.min(from, one.from);
      to = Math.max(to, one.to);
    }
    bucket.from = from;
    bucket.to = to;
    bucket.offset = 0;
    bucket.outermost = undefined;
  }

  #locatePile(bucket: Bucket): void {
    if (bucket.pile === undefined) return;
    bucket.outermost ??= this.#outermost(bucket);
    const index = this.#indexOf(bucket.outermost[0], 0);
    if (index === this.#indexOf(bucket.outermost[1], 0)) {
      bucket.from = bucket.to = index;
      bucket.offset = index - bucket.pile;
    } else for (const one of bucket.marks) one.from = one.to = NaN;
    bucket.pile = undefined;
  }

  /** No range of the bucket may reach the end of the text. */
  #outermost({ marks }: Bucket): [first: Anchor, last: Anchor] {
    const { tree, replicas } = this.#sequence;
    const anchors = marks.flatMap(({ mark, newer }) => [mark.start, newer ? newer.mark.start : mark.end]);
    const places = anchors.map((anchor) => {
      if (anchor.element === undefined) return { anchor, span: -1, offset: 0 };
      tree.seekElement(replicas.find(anchor.element.replica)!, anchor.element.seq);
      return { anchor, span: tree.order(), offset: 2 * tree.offset + Number(anchor.side === "after") };
    });
    places.sort((a, b) => a.span - b.span || a.offset - b.offset);
    return [places[0]!.anchor, places.at(-1)!.anchor];
  }

  #endOf(one: Cached): number {
    if (this.#names.get(one.mark.name)!.idle === one) return 0;
    const end = this.#indexOf(one.mark.end, Infinity);
    return one.newer ? Math.min(end, this.#indexOf(one.newer.mark.start, 0)) : end;
  }

  /** Each step either inserts or removes. Only an insertion leaves it open on which side of it an anchor is. */
  #shift(index: number, removed: number, inserted: number): void {
    const growth = inserted - removed;
    const shifted = (at: number, start: number): number =>
      at === start && inserted > 0 ? NaN : at <= start ? at : Math.max(start, at + growth);
    for (const bucket of this.#buckets) {
      if (bucket.to < index || (bucket.to === index && removed > 0)) continue;
      if (bucket.from > index && bucket.from >= index + removed) {
        bucket.offset += growth;
        bucket.from += growth;
        bucket.to += growth;
        continue;
      }
      const start = index - bucket.offset;
      if (bucket.from === bucket.to && inserted > 0) bucket.pile ??= start;
      if (bucket.pile === undefined)
        for (const one of bucket.marks) {
          if (removed > 0 && !(one.to <= start || one.from >= start + removed)) this.#suspect(one, index);
          one.from = shifted(one.from, start);
          one.to = shifted(one.to, start);
        }
      bucket.from = Math.min(bucket.from, index);
      bucket.to = Math.max(bucket.to + growth, index);
    }
  }

  #compare(a: MarkId, b: MarkId): number {
    return compareMarks(a, b, this.#sequence.replicas);
  }

  #indexOf({ side, element }: Anchor, without: number): number {
    if (element === undefined) return without;
    const { tree, replicas } = this.#sequence;
    tree.seekElement(replicas.find(element.replica)!, element.seq);
    const index = tree.index();
    return this.#snap(side === "after" && !tree.removed ? index + 1 : index);
  }
}

function chainOf({ name, end: { side, element } }: AppliedMark): string {
  return `${name.length} ${name}${element ? `${side}${element.seq} ${element.replica}` : ""}`;
}
