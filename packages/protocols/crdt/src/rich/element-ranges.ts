import type { ReplacementOf } from "../sequence/events/changes.ts";
import type { Sequence } from "../sequence/sequence.ts";

/** Consecutive elements of a replica. Unlike indexes, they identify the same characters after other edits. */
export interface ElementRange {
  readonly replica: number;
  readonly seq: number;
  readonly size: number;
}

/** The visible elements between two indexes. */
export function elementRanges({ tree }: Sequence, from: number, to: number): ElementRange[] {
  const ranges: ElementRange[] = [];
  let rest = to - from;
  tree.seekBefore(from);
  for (; rest > 0; tree.nextSpan()) {
    if (tree.removed) continue;
    const size = Math.min(rest, tree.size - tree.offset);
    ranges.push({ replica: tree.replica, seq: tree.seq + tree.offset, size });
    rest -= size;
  }
  return ranges;
}

/** The visible ranges, as [index, length], of a range of elements. If an undo replaced an element, its replacement counts. */
export function visibleRanges(
  sequence: Sequence,
  { replica, seq, size }: ElementRange,
  replacementOf: ReplacementOf,
  which: "all" | "replacements" | "originals" = "all",
): [index: number, length: number][] {
  const pieces: [number, number][] = [];
  for (let i = 0; i < size; i++) {
    const replacement = replacementOf(replica, seq + i);
    const isItself = replacement[0] === replica && replacement[1] === seq + i;
    if (which !== "all" && isItself !== (which === "originals")) continue;
    const index = sequence.indexOf(...replacement);
    if (index === undefined) continue;
    const last = pieces.at(-1);
    if (last && last[0] + last[1] === index) last[1]++;
    else pieces.push([index, 1]);
  }
  return pieces;
}
