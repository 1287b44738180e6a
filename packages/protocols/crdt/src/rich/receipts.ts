// An undo restores text as new elements. A receipt tells the other replicas which elements they replace.

import { getOrCreate } from "../collections.ts";
import type { ReplacementOf } from "../sequence/events/changes.ts";
import type { Sequence } from "../sequence/sequence.ts";
import { type ElementRange, elementRanges } from "./element-ranges.ts";
import { type Anchor, isReceipt, type Mark, NOTHING, RECEIPT } from "./mark.ts";
import type { RichUnits } from "./rich-units.ts";

type Element = ReturnType<ReplacementOf>;

const BLOCK_SIZE = 64;
const blockOf = (replica: number, seq: number): string => `${replica} ${Math.floor(seq / BLOCK_SIZE)}`;

/** Maps ranges of elements to other ranges of the same size. The ranges may overlap. */
class ElementMap {
  readonly #blocks = new Map<string, { seq: number; size: number; to: Element }[]>();

  add([replica, seq]: Element, to: Element, size: number): void {
    const range = { seq, size, to };
    for (let at = seq - (seq % BLOCK_SIZE); at < seq + size; at += BLOCK_SIZE)
      getOrCreate(this.#blocks, blockOf(replica, at), () => []).push(range);
  }

  get isEmpty(): boolean {
    return this.#blocks.size === 0;
  }

  find(replica: number, at: number): Element[] {
    return (this.#blocks.get(blockOf(replica, at)) ?? [])
      .filter(({ seq, size }) => at >= seq && at < seq + size)
      .map(({ seq, to }) => [to[0], to[1] + at - seq]);
  }
}

/** The receipts of a text. Each is a mark without a value, from the first copy to the first original, with the size in its name. */
export class Receipts {
  readonly #sequence: Sequence;
  readonly #units: RichUnits;
  /** Only an undo fills these indexes. */
  readonly #byOriginal = new ElementMap();
  readonly #byCopy = new ElementMap();
  #marksRead = 0;

  constructor(sequence: Sequence, units: RichUnits) {
    this.#sequence = sequence;
    this.#units = units;
  }

  /** The receipts for those elements of a range that an undo has replaced. */
  *marksFor({ replica, seq, size }: ElementRange, replacementOf: ReplacementOf): Generator<Mark> {
    const before = (replica: number, seq: number): Anchor => ({
      side: "before",
      element: { replica: this.#sequence.replicas.id(replica), seq },
    });
    for (let from = seq, count = 1; from < seq + size; from += count) {
      const [writer, first] = replacementOf(replica, from);
      const continues = ([other, next]: Element): boolean => other === writer && next === first + count;
      for (count = 1; from + count < seq + size && continues(replacementOf(replica, from + count));) count++;
      if (writer === replica && first === from) continue;
      const [start, end] = [before(writer, first), before(replica, from)];
      yield { name: RECEIPT + count, value: NOTHING, start, end, time: this.#units.latest + 1 };
    }
  }

  /** The visible ranges, as [index, length], of the copies of a range, except for the replacements that `replacementOf` knows. */
  visibleCopies({ replica, seq, size }: ElementRange, replacementOf: ReplacementOf): [number, number][] {
    this.#readNewMarks();
    const indexes = new Set<number>();
    for (let at = seq; !this.#byOriginal.isEmpty && at < seq + size; at++)
      for (const copy of this.#copiesOf([[replica, at], replacementOf(replica, at)])) {
        const index = this.#sequence.indexOf(...copy);
        if (index !== undefined) indexes.add(index);
      }
    return rangesOf([...indexes].sort((a, b) => a - b));
  }

  /** The ranges between two indexes, as [index, length], that replicas other than `self` have inserted, but not by an undo. */
  typedIn(from: number, to: number, self: number): [number, number][] {
    this.#readNewMarks();
    const indexes: number[] = [];
    let index = from;
    for (const { replica, seq, size } of elementRanges(this.#sequence, from, to))
      for (let at = seq; at < seq + size; at++, index++)
        if (replica !== self && this.#byCopy.find(replica, at).length === 0) indexes.push(index);
    return rangesOf(indexes);
  }

  /** The copies of some elements, the copies of these, and so on. */
  #copiesOf(elements: readonly Element[]): Element[] {
    const found = new Map(elements.map((element) => [String(element), element]));
    const given = found.size;
    for (const [replica, seq] of found.values())
      for (const copy of this.#byOriginal.find(replica, seq))
        if (this.#sequence.log.isElement(...copy)) found.set(String(copy), copy);
    return [...found.values()].slice(given);
  }

  #readNewMarks(): void {
    const { log, replicas } = this.#sequence;
    for (const { marks } = this.#units; this.#marksRead < marks.length; this.#marksRead++) {
      const mark = marks[this.#marksRead]!;
      const [copy, original] = [mark.start.element, mark.end.element];
      if (!isReceipt(mark) || !copy || !original) continue;
      const [first, second] = [original, copy].map(
        ({ replica, seq }): Element => [replicas.find(replica)!, seq],
      ) as [Element, Element];
      // The size comes from another replica, and must not make the index larger than the text's history.
      const size = Math.min(Number(mark.name.slice(RECEIPT.length)), log.next(second[0]) - second[1]);
      this.#byOriginal.add(first, second, size);
      this.#byCopy.add(second, first, size);
    }
  }
}

function rangesOf(ascending: readonly number[]): [index: number, length: number][] {
  const ranges: [number, number][] = [];
  for (const index of ascending) {
    const last = ranges.at(-1);
    if (last && last[0] + last[1] === index) last[1]++;
    else ranges.push([index, 1]);
  }
  return ranges;
}
