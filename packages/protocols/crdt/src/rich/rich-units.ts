import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import type { ElementId } from "../sequence/content.ts";
import { Units } from "../text/units.ts";
import { Borders } from "./borders.ts";
import { type Anchor, digestOf, ERASED, hasContent, kindOf, MARK, type Mark, mark, NOTHING } from "./mark.ts";

/** A mark in the text. If two marks have equal times, the higher writer id wins, and then the later position. */
export interface AppliedMark extends Mark {
  readonly replica: number;
  readonly at: number;
  /** The position in `RichUnits.marks`. */
  readonly index: number;
  /** Whether the writer had made a mark with this time or a later one before, as after an undo. */
  readonly isBackdated: boolean;
}

/** Text, with marks as hidden elements. */
export class RichUnits extends Units {
  override readonly tag = 4;
  override readonly plain = false;
  readonly marks: AppliedMark[] = [];
  readonly #byReplica: Map<number, AppliedMark>[] = [];
  /** For each replica, its last mark's position in the content, and the latest time of its marks. */
  readonly lastOf: { readonly at: number; readonly time: number }[] = [];
  readonly #removed = new Set<number>();
  /** The indexes of the marks that were removed since the last event. */
  newlyRemoved: number[] = [];
  hasContentMarks = false;
  onStep: ((index: number, removed: number, inserted: number) => void) | undefined;
  onMarkRemoved: ((mark: AppliedMark) => void) | undefined;
  readonly #onStage = new Map<number, Mark>();
  readonly borders: Borders = new Borders();
  /** The ends of the marks that grow only at their start. Such a mark would cover new text even after all its text was removed. */
  readonly closingBorders: Borders = new Borders();
  readonly closingKinds: Set<string> = new Set();

  /** The latest time of any mark. Time 1 is reserved for marks that were kept when history was discarded. */
  latest = 1;

  override stage(reader: Reader, count: number): number {
    if (count !== 1 || reader.peek() !== MARK) return super.stage(reader, count);
    const read = mark.read(reader);
    const at = super.stageDropped(1);
    this.#onStage.set(at, read);
    return at;
  }

  override unstage(length: number): void {
    super.unstage(length);
    if (this.#onStage.size === 0) return;
    for (const at of this.#onStage.keys()) if (at >= length) this.#onStage.delete(at);
  }

  override commit(replica: number, stagedAt: number, count: number): void {
    const staged = count === 1 ? this.#onStage.get(stagedAt) : undefined;
    if (staged === undefined) super.commit(replica, stagedAt, count);
    else this.appendMark(replica, staged);
  }

  override matches(replica: number, at: number, stagedAt: number, count: number): boolean {
    for (let i = 0; i < count; i++) {
      const [here, there] = [this.markAt(replica, at + i), this.#onStage.get(stagedAt + i)];
      if (here && there ? !isSame(here, there) : here !== there) return false;
    }
    return super.matches(replica, at, stagedAt, count);
  }

  override write(writer: Writer, replica: number, from: number, to: number): void {
    const made = this.markAt(replica, from);
    if (made) mark.write(writer, made);
    else super.write(writer, replica, from, to);
  }

  override isDropped(replica: number, at: number): boolean {
    return this.markAt(replica, at) === undefined && super.isDropped(replica, at);
  }

  override runLength(replica: number, at: number, count: number): number {
    return this.markAt(replica, at) ? 1 : super.runLength(replica, at, count);
  }

  override references(stagedAt: number, count: number): readonly ElementId[] {
    const staged = count === 1 ? this.#onStage.get(stagedAt) : undefined;
    return staged ? elementsOf(staged) : [];
  }

  override hides(replica: number, at: number): boolean {
    return this.markAt(replica, at) !== undefined;
  }

  override hidesStaged(at: number): boolean {
    return this.#onStage.has(at);
  }

  override removable(replica: number, at: number): boolean {
    const made = this.markAt(replica, at);
    return made === undefined || hasContent(made);
  }

  override removableStaged(at: number): boolean {
    const staged = this.#onStage.get(at);
    return staged === undefined || hasContent(staged);
  }

  removeHidden(replica: number, first: number, count: number, erases: boolean): void {
    for (let at = first; this.hasContentMarks && at < first + count; at++) {
      const made = this.markAt(replica, at);
      if (made === undefined || this.#removed.has(made.index)) continue;
      this.#removed.add(made.index);
      this.newlyRemoved.push(made.index);
      this.onMarkRemoved?.(made);
      if (erases) this.drop(replica, at, 1);
    }
  }

  /** A mark keeps all but its value, because all replicas must derive the same marks from it when they discard history. */
  override drop(replica: number, at: number, count: number): void {
    super.drop(replica, at, count);
    const made = count === 1 ? this.markAt(replica, at) : undefined;
    if (made === undefined) return;
    // Undo steps may hold the old object.
    const erased = { ...made, value: ERASED, digest: digestOf(made) };
    this.marks[made.index] = erased;
    this.#byReplica[replica]!.set(at, erased);
  }

  lacksValue(replica: number, at: number): boolean {
    return this.markAt(replica, at)?.value === ERASED;
  }

  lacksValueStaged(at: number): boolean {
    return this.#onStage.get(at)?.value === ERASED;
  }

  /** False for a mark that was removed, or that has arrived without its value before its removal. */
  isInEffect({ index }: AppliedMark): boolean {
    return !this.#removed.has(index) && this.marks[index]!.value !== ERASED;
  }

  markAt(replica: number, at: number): AppliedMark | undefined {
    return this.#byReplica[replica]?.get(at);
  }

  appendMark(replica: number, made: Mark): void {
    const { name, value, start, end, time, mayBeEmpty, digest } = made;
    const [at, before] = [this.count(replica), this.lastOf[replica]?.time ?? 0];
    const isBackdated = time > 1 && time <= before;
    const index = this.marks.length;
    const applied = { name, value, start, end, time, mayBeEmpty, digest, replica, at, index, isBackdated };
    this.lastOf[replica] = { at, time: Math.max(time, before) };
    this.hasContentMarks ||= hasContent(applied);
    super.commitDropped(replica, 1);
    while (this.#byReplica.length <= replica) this.#byReplica.push(new Map());
    this.#byReplica[replica]!.set(applied.at, applied);
    this.marks.push(applied);
    this.latest = Math.max(this.latest, time);
    for (const { side, element } of [start, end])
      if (side === "after" && element !== undefined) this.borders.add(element);
    if (start.side !== "after" || end.side !== "after" || end.element === undefined || value === NOTHING)
      return;
    this.closingBorders.add(end.element);
    this.closingKinds.add(kindOf(name));
  }
}

/** The elements that a mark refers to. */
export function elementsOf({ start, end }: Mark): readonly ElementId[] {
  return [start.element, end.element].filter((element) => element !== undefined);
}

function isSame(a: Mark, b: Mark): boolean {
  return (
    a.name === b.name &&
    (a.value === b.value || (hasContent(a) && hasContent(b) && [a.value, b.value].includes(ERASED))) &&
    a.time === b.time &&
    isSameAnchor(a.start, b.start) &&
    isSameAnchor(a.end, b.end)
  );
}

function isSameAnchor(a: Anchor, b: Anchor): boolean {
  return a.side === b.side && a.element?.replica === b.element?.replica && a.element?.seq === b.element?.seq;
}
