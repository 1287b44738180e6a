import { seqOf } from "../../rich/anchors.ts";
import { marksAt, slotsOf } from "../../rich/formatting-at.ts";
import {
  type Anchor,
  digestOf,
  ERASED,
  hasContent,
  isReceipt,
  type Mark,
  NOTHING,
  RECEIPT,
} from "../../rich/mark.ts";
import type { AppliedMark, RichUnits } from "../../rich/rich-units.ts";
import { eachWinner, type Interval } from "../../rich/runs.ts";
import type { ElementId } from "../../sequence/content.ts";
import type { ElementPosition } from "../../sequence/history/elements-at.ts";
import type { Replicas } from "../../sequence/replicas.ts";
import { BASE } from "../version.ts";
import { type Parent, Rebase, underRoot } from "./rebase.ts";

/**
 * Rebases a rich text. Of the earlier marks, only the resulting formatting is kept, as marks by replica `~`. For each name,
 * there is one mark per range of slots (including gaps) with equal values. Later marks win over the kept marks, because their
 * writers had seen the earlier marks. An empty text keeps no formatting.
 *
 * A mark with content is neither joined nor split. A later operation may remove it, and a replica that has this operation no
 * longer knows the value.
 */
export class RichTextRebase extends Rebase {
  /** The time of the latest discarded mark. */
  #latest = 0;
  /** The sequence numbers in the base of the marks with content, by their old replica and sequence number. */
  readonly #kept = new Map<string, number>();

  get #units(): RichUnits {
    return this.old.content as RichUnits;
  }

  protected override afterBase(): void {
    const { elements } = this;
    const { sequence } = this.old;
    const marks = marksAt(sequence, this.#units, this.past);
    this.#latest = marks.reduce((latest, { time }) => Math.max(latest, time), 0);
    if (elements.count === 0) return;
    const ranges = winningRanges(
      slotsOf(sequence, this.#units, this.past, elements),
      2 * elements.count + 1,
      sequence.replicas,
    );
    for (const { mark, from, to, isShared } of keptRanges(ranges, this.isLegacy)) {
      const { name, value, digest, replica, at } = mark;
      // The removal of one mark must not remove those that were joined with it.
      if (hasContent(mark) && !isShared)
        this.#kept.set(`${replica} ${seqOf(sequence, replica, at)}`, this.fresh.sequence.log.next(this.base));
      this.#put(this.base, {
        name,
        value,
        start: from % 2 === 1 ? before((from - 1) / 2) : behind(from / 2 - 1),
        end: to % 2 === 0 ? behind(to / 2 - 1) : to > 2 * elements.count ? nowhere : before((to - 1) / 2),
        time: 1,
        ...(this.isLegacy ? { digest } : hasContent(mark) && { mayBeEmpty: false }),
      });
    }
  }

  protected override rankOf(replica: number, seq: number): number | undefined {
    return this.#kept.get(`${replica} ${seq}`) ?? super.rankOf(replica, seq);
  }

  protected override copy(author: number, size: number, parent: Parent, replica: number, at: number): void {
    const mark = this.#units.markAt(replica, at);
    if (mark === undefined) super.copy(author, size, parent, replica, at);
    else this.#put(author, this.#rebased(mark));
  }

  #rebased(mark: AppliedMark): Mark {
    const { name, value, start, end, time, mayBeEmpty, digest } = mark;
    return {
      // The originals of a receipt may be discarded, and so are the undo steps that need it.
      name: isReceipt(mark) ? RECEIPT + 0 : name,
      value,
      start: this.#anchor(start, end, false),
      end: this.#anchor(end, start, true),
      time: Math.max(1, time - this.#latest) + 1,
      mayBeEmpty,
      digest,
    };
  }

  /** An anchor at a discarded character moves to an edge of that character's gap. */
  #anchor({ side, element }: Anchor, other: Anchor, isEnd: boolean): Anchor {
    if (element === undefined) return { side };
    const position = this.#positionOf(element);
    if (position === undefined || position.visible) return { side, element: this.idOf(element) };
    // If the other anchor is at later text, that text may be in this gap, and must stay inside the mark.
    const coversGap = other.element !== undefined && this.#positionOf(other.element) === undefined;
    const isRight = coversGap ? isEnd : side === "before";
    // No character precedes the first gap, and an end without a character is the end of the text.
    return isRight || (isEnd && position.rank === 0) ? before(position.rank) : behind(position.rank - 1);
  }

  #positionOf({ replica, seq }: ElementId): ElementPosition | undefined {
    return this.elements.find(this.old.sequence.replicas.find(replica)!, seq);
  }

  #put(author: number, mark: Mark): void {
    (this.fresh.content as RichUnits).appendMark(author, mark);
    this.fresh.sequence.insertUnder(author, 1, ...underRoot, true);
  }
}

const nowhere: Anchor = { side: "before" };

function before(rank: number): Anchor {
  return { side: "before", element: { replica: BASE, seq: rank } };
}

function behind(rank: number): Anchor {
  return rank < 0 ? { side: "after" } : { side: "after", element: { replica: BASE, seq: rank } };
}

/** The ranges of slots in which each mark wins. The order is the same on all replicas. */
function winningRanges(intervals: readonly Interval[], slots: number, replicas: Replicas): Interval[] {
  const open = new Map<string, { readonly from: number; readonly mark: AppliedMark }>();
  const all: Interval[] = [];
  const change = (at: number, name: string, mark?: AppliedMark): void => {
    const last = open.get(name);
    if (last && last.from < at) all.push({ ...last, to: at });
    if (mark) open.set(name, { from: at, mark });
    else open.delete(name);
  };
  eachWinner(intervals, 0, slots, replicas, change);
  for (const name of open.keys()) change(slots, name);
  return all.sort((a, b) => a.from - b.from || (a.mark.name < b.mark.name ? -1 : 1));
}

interface KeptRange {
  readonly from: number;
  to: number;
  mark: AppliedMark;
  /** Whether it stands for several marks. */
  isShared?: boolean;
}

function haveOneValue(a: Mark, b: Mark): boolean {
  if (a.value !== ERASED && b.value !== ERASED) return a.value === b.value;
  return hasContent(a) && hasContent(b) && digestOf(a) === digestOf(b);
}

/**
 * Joins the ranges of each mark with content, and adjacent ranges with equal values of other marks. A range within a joined one
 * comes later, and therefore wins. Version 1 treated all marks as if they had no content.
 */
function keptRanges(ranges: readonly Interval[], isLegacy: boolean): KeptRange[] {
  const ends = new Map(ranges.map(({ mark, to }) => [mark, to]));
  const kept: KeptRange[] = [];
  const lastByName = new Map<string, KeptRange>();
  /** For each name, where its marks with content end so far. Only before that does a removed attribute need a mark. */
  const reach = new Map<string, number>();
  for (const { mark, from, to } of ranges) {
    const last = lastByName.get(mark.name);
    const reached = reach.get(mark.name) ?? 0;
    if (hasContent(mark) && !isLegacy) {
      const end = ends.get(mark);
      if (end === undefined) continue;
      ends.delete(mark);
      kept.push({ mark, from, to: end });
      reach.set(mark.name, Math.max(reached, end));
    } else if (last?.to === from && haveOneValue(last.mark, mark)) {
      last.to = to;
      last.isShared ||= last.mark !== mark;
      if (last.mark.value === ERASED) last.mark = mark;
    } else if (mark.value !== NOTHING || from < reached) {
      kept.push({ mark, from, to });
      lastByName.set(mark.name, kept.at(-1)!);
    }
  }
  return kept;
}
