import { canonicalJson } from "../../kernel/codec.ts";
import { formattingOf, marksAt } from "../../rich/formatting-at.ts";
import type { Anchor, Mark } from "../../rich/mark.ts";
import type { AppliedMark, RichUnits } from "../../rich/rich-units.ts";
import type { ElementId } from "../../sequence/content.ts";
import type { ElementPosition } from "../../sequence/history/elements-at.ts";
import { BASE } from "../version.ts";
import { type Parent, Rebase, underRoot } from "./rebase.ts";

/** A range of slots with one attribute. */
interface AttributeRange {
  readonly name: string;
  readonly value: string;
  readonly from: number;
  readonly to: number;
}

/**
 * Rebases a rich text. Of the earlier marks, only the resulting formatting is kept, as marks by replica `~`. For each name,
 * there is one mark per range of slots (including gaps) with equal values. Later marks win over the kept marks, because their
 * writers had seen the earlier marks. An empty text keeps no formatting.
 */
export class RichTextRebase extends Rebase {
  /** The time of the latest discarded mark. */
  #latest = 0;

  get #units(): RichUnits {
    return this.old.content as RichUnits;
  }

  protected override afterBase(): void {
    const { elements } = this;
    const { sequence } = this.old;
    const marks = marksAt(sequence, this.#units, this.past);
    this.#latest = marks.reduce((latest, { time }) => Math.max(latest, time), 0);
    if (elements.count === 0) return;
    for (const { name, value, from, to } of attributeRanges(formattingOf(sequence, marks, elements)))
      this.#put(this.base, {
        name,
        value,
        start: from % 2 === 1 ? before((from - 1) / 2) : behind(from / 2 - 1),
        end: to % 2 === 0 ? behind(to / 2 - 1) : to > 2 * elements.count ? nowhere : before((to - 1) / 2),
        time: 1,
      });
  }

  protected override copy(author: number, size: number, parent: Parent, replica: number, at: number): void {
    const mark = this.#units.markAt(replica, at);
    if (mark === undefined) super.copy(author, size, parent, replica, at);
    else this.#put(author, this.#rebased(mark));
  }

  #rebased({ name, value, start, end, time }: AppliedMark): Mark {
    return {
      name,
      value,
      start: this.#anchor(start, end, false),
      end: this.#anchor(end, start, true),
      time: Math.max(1, time - this.#latest) + 1,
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

/** For each name, the ranges of slots with equal values. The order is the same on all replicas. */
function attributeRanges(
  ranges: readonly { readonly index: number; readonly length: number; readonly attributes: object }[],
): AttributeRange[] {
  const open = new Map<string, AttributeRange>();
  const all: AttributeRange[] = [];
  const close = (range: AttributeRange, to: number): void => {
    all.push({ ...range, to });
    open.delete(range.name);
  };
  for (const { index, length, attributes } of ranges) {
    const values = new Map(Object.entries(attributes).map(([name, value]) => [name, canonicalJson(value)]));
    for (const range of [...open.values()]) if (values.get(range.name) !== range.value) close(range, index);
    for (const [name, value] of values)
      if (!open.has(name)) open.set(name, { name, value, from: index, to: index + length });
  }
  const end = ranges.reduce((last, { index, length }) => Math.max(last, index + length), 0);
  for (const range of [...open.values()]) close(range, end);
  return all.sort((a, b) => a.from - b.from || (a.name < b.name ? -1 : 1));
}
