import type { Node } from "prosemirror-model";
import { ReplaceStep, StepMap, StepResult } from "prosemirror-transform";
import { hasSameContainers } from "../blocks/containers.ts";
import { composeMatches, invertMatches } from "../matches.ts";
import { positionIn } from "../selections/positions.ts";
import type { RenderedDocument } from "./document-reader.ts";

/** A range of the old document, and the range of the new document that replaces it. */
export interface ChangedRange {
  readonly from: number;
  readonly to: number;
  readonly newFrom: number;
  readonly newTo: number;
}

/**
 * Replaces everything from the first to the last change, but maps positions by the characters that changed in the text. So
 * carets and decorations between the changes keep their places, and thousands of changes cost one step.
 */
export class RemoteStep extends ReplaceStep {
  readonly ranges: readonly ChangedRange[];
  readonly #before: Node;
  readonly #after: Node;
  readonly #map: StepMap;

  constructor(before: Node, after: Node, ranges: readonly ChangedRange[]) {
    const { size } = before.content;
    const growth = after.content.size - size;
    const from = Math.min(before.content.findDiffStart(after.content) ?? size, ranges[0]?.from ?? size);
    const end = before.content.findDiffEnd(after.content)?.a ?? 0;
    const to = Math.max(end, ranges.at(-1)?.to ?? 0, from, from - growth);
    super(from, to, after.slice(from, to + growth));
    this.ranges = ranges;
    this.#before = before;
    this.#after = before.sameMarkup(after) ? after : before.copy(after.content);
    this.#map = new StepMap(ranges.flatMap((one) => [one.from, one.to - one.from, one.newTo - one.newFrom]));
  }

  override apply(document: Node): StepResult {
    return document === this.#before ? StepResult.ok(this.#after) : super.apply(document);
  }

  override getMap(): StepMap {
    return this.#map;
  }
}

/** Returns the step from one document to another. The matches of both must refer to the current text. */
export function stepBetween(old: RenderedDocument, next: RenderedDocument): RemoteStep {
  const ranges: ChangedRange[] = [];
  /** The end of the last kept range in both documents. */
  let [from, newFrom] = [0, 0];
  const keep = (pos: number, newPos: number, size: number, between: "same" | "text" | "blocks"): void => {
    const gap = { from, to: pos, newFrom, newTo: newPos };
    const range = between === "blocks" ? trimmed(old.document, next.document, gap) : gap;
    if (between !== "same" && (range.from < range.to || range.newFrom < range.newTo)) ranges.push(range);
    [from, newFrom] = [pos + size, newPos + size];
  };
  let [i, j, start, newStart] = [0, 0, 0, 0];
  for (const match of composeMatches(old.matches, invertMatches(next.matches)))
    for (let done = 0; done < match.length;) {
      while (start + old.sources[i]!.length <= match.shown + done) start += old.sources[i++]!.length;
      while (newStart + next.sources[j]!.length <= match.text + done) newStart += next.sources[j++]!.length;
      const [leaf, newLeaf] = [old.leaves[i]!, next.leaves[j]!];
      const [offset, newOffset] = [match.shown + done - start, match.text + done - newStart];
      const inner = old.sources[i]!.length - Number(old.sources[i]!.hasEnd);
      const newInner = next.sources[j]!.length - Number(next.sources[j]!.hasEnd);
      const isEnd = offset === inner && newOffset === newInner;
      // Inline nodes with content are larger than one position, so their blocks are matched character by character.
      const isFlat = inner === leaf.node.content.size && newInner === newLeaf.node.content.size;
      const count = Math.min(isFlat ? match.length - done : 1, inner - offset, newInner - newOffset);
      done += Math.max(1, count);
      if (isEnd ? leaf.node.isLeaf !== newLeaf.node.isLeaf : count === 0) continue;
      const pos = isEnd ? leaf.pos + leaf.node.nodeSize - 1 : positionIn(leaf, offset);
      const newPos = isEnd ? newLeaf.pos + newLeaf.node.nodeSize - 1 : positionIn(newLeaf, newOffset);
      const size = isEnd || isFlat ? Math.max(1, count) : positionIn(leaf, offset + 1) - pos;
      if (!isEnd && !isFlat && size !== positionIn(newLeaf, newOffset + 1) - newPos) continue;
      const [last, newLast] = [old.leaves[i - 1], next.leaves[j - 1]];
      const isSameBorder =
        offset + newOffset === 0 &&
        pos - from === newPos - newFrom &&
        from === (last ? last.pos + last.node.nodeSize : 0) &&
        newFrom === (newLast ? newLast.pos + newLast.node.nodeSize : 0) &&
        leaf.node.sameMarkup(newLeaf.node) &&
        hasSameContainers(leaf, newLeaf, last, newLast);
      keep(
        pos,
        newPos,
        size,
        isSameBorder ? "same" : from > leaf.pos && newFrom > newLeaf.pos ? "text" : "blocks",
      );
    }
  keep(old.document.content.size, next.document.content.size, 0, "blocks");
  return new RemoteStep(old.document, next.document, ranges);
}

/** Shrinks a range by the starts and ends of nodes that both documents have at its borders. */
function trimmed(old: Node, next: Node, range: ChangedRange): ChangedRange {
  let { from, to, newFrom, newTo } = range;
  const isSame = (pos: number, newPos: number): boolean => {
    const [$old, $next] = [old.resolve(pos), next.resolve(newPos)];
    const [a, b] = [$old.nodeAfter, $next.nodeAfter];
    if (a === null || b === null) return a === b && $old.parent.type === $next.parent.type;
    return !a.isLeaf && a.sameMarkup(b);
  };
  while (from < to && newFrom < newTo && isSame(to - 1, newTo - 1)) [to, newTo] = [to - 1, newTo - 1];
  while (from < to && newFrom < newTo && isSame(from, newFrom)) [from, newFrom] = [from + 1, newFrom + 1];
  return { from, to, newFrom, newTo };
}
