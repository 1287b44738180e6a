import { canonicalJson } from "../kernel/codec.ts";
import type { ElementId } from "../sequence/content.ts";
import { type ElementPosition, ElementsAt } from "../sequence/history/elements-at.ts";
import { insertedBefore, type Past, pastOf } from "../sequence/history/time-travel.ts";
import type { Sequence } from "../sequence/sequence.ts";
import type { Version } from "../sequence/version.ts";
import { seqOf } from "./anchors.ts";
import { type Anchor, type Attributes, ERASED } from "./mark.ts";
import type { AppliedMark, RichUnits } from "./rich-units.ts";
import { type FormattedRange, type Interval, runsOf } from "./runs.ts";

/** The marks that had been made at a version, including removed ones. */
export function marksAt(sequence: Sequence, { marks }: RichUnits, { seen }: Past): AppliedMark[] {
  const counts = seen.map((seq, replica) => insertedBefore(sequence, replica, seq));
  return marks.filter(({ replica, at }) => at < counts[replica]!);
}

/**
 * The ranges of the marks that were in effect at a version, in slots. Character i is in slot 2i + 1, and slot 2i is the gap before
 * it, where other replicas may insert text. Text inserted in a gap goes to the start of the gap or, if the gap contains removed
 * characters with an anchor right after them, after the last such character. Each anchor is therefore clearly to the left or right
 * of new text.
 */
export function slotsOf(sequence: Sequence, units: RichUnits, past: Past, elements: ElementsAt): Interval[] {
  const { replicas } = sequence;
  const marks = marksAt(sequence, units, past);
  const position = ({ replica, seq }: ElementId): ElementPosition =>
    elements.of(replicas.find(replica)!, seq);
  /** For each gap, the last removed character that has an anchor right after it. */
  const lastBorders = new Map<number, number>();
  for (const { side, element } of marks.flatMap(({ start, end }) => [start, end])) {
    if (side === "before" || element === undefined) continue;
    const { visible, rank, place } = position(element);
    if (!visible) lastBorders.set(rank, Math.max(place, lastBorders.get(rank) ?? -1));
  }
  /** The first slot after an anchor. If the anchor has no character, returns `without`. */
  const slotOf = ({ side, element }: Anchor, without: number): number => {
    if (element === undefined) return without;
    const { visible, rank, place } = position(element);
    if (visible) return 2 * rank + (side === "before" ? 1 : 2);
    return 2 * rank + (place <= (lastBorders.get(rank) ?? -1) ? 0 : 1);
  };
  const slots = 2 * elements.count + 1;
  const wasInEffect = (mark: AppliedMark): boolean =>
    units.isInEffect(mark) || !past.removed[mark.replica]!.has(seqOf(sequence, mark.replica, mark.at));
  return marks.filter(wasInEffect).map((mark) => ({
    from: slotOf(mark.start, 0),
    to: slotOf(mark.end, slots),
    mark,
  }));
}

/** A rich text at a version. */
export class RichPast {
  readonly #elements: ElementsAt;
  /** The attributes of each character. */
  readonly #attributes: Attributes[] = [];

  constructor(sequence: Sequence, units: RichUnits, version: Version) {
    const { log } = sequence;
    const past = pastOf(sequence, version);
    this.#elements = new ElementsAt(sequence, past.seen, (replica, seq) => {
      const at = log.contentOf(replica, seq);
      const gone = past.removed[replica]!.has(seq) || units.hides(replica, at);
      return !gone && !units.isDropped(replica, at);
    });
    const intervals = slotsOf(sequence, units, past, this.#elements).filter(
      ({ mark }) => mark.value !== ERASED,
    );
    const slots = runsOf(intervals, 0, 2 * this.#elements.count + 1, sequence.replicas);
    for (const { index, length, attributes } of slots)
      for (let slot = index + 1 - (index % 2); slot < index + length; slot += 2)
        this.#attributes[(slot - 1) / 2] = attributes;
  }

  /** The formatting in ranges. Both halves of a surrogate pair have the formatting of the first half. */
  ranges(text: string): FormattedRange[] {
    return rangesOf(text, (at) => this.#attributes[at]!);
  }

  /** The ranges of characters that are new since `before`, or whose formatting has changed. */
  rangesSince(before: RichPast, text: string): FormattedRange[] {
    const fresh: boolean[] = [];
    for (const { replica, seq, size, rank, visible } of this.#elements.inOrder)
      if (visible)
        for (let i = 0; i < size; i++) {
          const was = before.#attributesOf(replica, seq + i);
          fresh[rank + i] = was === undefined || !isSame(was, this.#attributes[rank + i]!);
        }
    return rangesOf(text, (at) => (fresh[at] ? this.#attributes[at]! : undefined));
  }

  #attributesOf(replica: number, seq: number): Attributes | undefined {
    const position = this.#elements.find(replica, seq);
    return position?.visible ? this.#attributes[position.rank] : undefined;
  }
}

/** Joins adjacent characters with equal formatting; omits characters without attributes. */
function rangesOf(text: string, attributesAt: (at: number) => Attributes | undefined): FormattedRange[] {
  const ranges: FormattedRange[] = [];
  for (let at = 0; at < text.length;) {
    const length = (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1;
    const attributes = attributesAt(at);
    const last = ranges.at(-1);
    if (attributes !== undefined)
      if (last && last.index + last.length === at && isSame(last.attributes, attributes))
        ranges[ranges.length - 1] = { ...last, length: last.length + length };
      else ranges.push({ index: at, length, attributes });
    at += length;
  }
  return ranges;
}

function isSame(a: Attributes, b: Attributes): boolean {
  return a === b || canonicalJson(a) === canonicalJson(b);
}
