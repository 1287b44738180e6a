import type { Node } from "prosemirror-model";
import { ReplaceAroundStep, type Transform } from "prosemirror-transform";
import {
  inlinePieces,
  isWhole,
  type Leaf,
  leavesOf,
  lengthOf,
  type Piece,
  withAttributes,
} from "../blocks/block-text.ts";
import { assignContainerIds, hasSameContainers, type Region } from "../blocks/containers.ts";
import { editsBetween, isLow, slicePieces, textOf } from "../blocks/edits.ts";
import {
  composeMatches,
  type Matches,
  mapIndex,
  nextTextIndex,
  type Splice,
  survivors,
  textRanges,
} from "../matches.ts";
import { type BlockSource, type RenderedDocument, sourceOf } from "../reading/document-reader.ts";
import type { ChangedRange } from "../reading/remote-step.ts";
import { shownIndexOf } from "../selections/positions.ts";
import type { Change } from "./text-writer.ts";

/** Returns the editor positions that no step replaced: `shown` is the position before the steps, and `text` after them. */
export function keptBy({ before, steps }: Transform): Matches {
  const splices: Splice[] = [];
  for (const step of steps)
    step.getMap().forEach((from, to, newFrom, newTo) => {
      // A block that gets another type is still the same block.
      const isMarkup = step instanceof ReplaceAroundStep && to - from === 1 && newTo - newFrom === 1;
      if (!isMarkup) splices.push([newFrom, to - from, newTo - newFrom]);
    });
  return survivors(before.content.size, splices);
}

/** Old blocks, and the new blocks that they became. */
interface Group {
  readonly oldFrom: number;
  readonly oldTo: number;
  readonly newFrom: number;
  readonly newTo: number;
}

/** The changes to write, in ascending order, and the editor's blocks after them. */
export interface UserChanges extends Pick<RenderedDocument, "leaves" | "sources"> {
  readonly changes: readonly Change[];
}

/**
 * Converts an edit of the shown document to changes of the text. Only the ranges between the `kept` positions are replaced; all
 * other characters can only change their formatting. The time does not depend on the product of steps and blocks.
 */
export function changesTo(
  shown: RenderedDocument,
  document: Node,
  kept: Matches,
  defaultType: string,
): UserChanges {
  const leaves = leavesOf(document);
  const { groups, origins } = pairBlocks(shown, leaves, kept);
  const isChanged = (group: Group): boolean => !isSame(shown.leaves, leaves, group);
  const [first, last] = [groups.find(isChanged), groups.findLast(isChanged)];
  if (first === undefined || last === undefined) return { leaves, sources: shown.sources, changes: [] };
  const changed = { from: first.newFrom, oldTo: last.oldTo, newTo: last.newTo };
  const { region, ids } = assignContainerIds(shown, leaves, changed, origins);
  const sources = shown.sources.slice(0, region.from);
  const next = { leaves, sources };
  const changes: Change[] = [];
  const gaps = gapsOf(composeMatches(storedPositions(shown), kept));
  let [start, gap] = [sources.reduce((at, { length }) => at + length, 0), 0];
  for (const group of within(groups, region)) {
    const { oldFrom, oldTo, newFrom, newTo } = group;
    const old = shown.sources.slice(oldFrom, oldTo);
    const own = ids.slice(newFrom - region.from, newTo - region.from);
    const length = old.reduce((sum, source) => sum + source.length, 0);
    if (!isChanged(group) && own.every((path, index) => path.join() === old[index]!.ids.join()))
      sources.push(...old);
    else {
      for (const [index, path] of own.entries())
        sources.push(
          straySource(shown, leaves, group, path, kept) ??
            sourceOf(leaves[newFrom + index]!, path, defaultType),
        );
      const made = sources.slice(newFrom);
      const cuts: Cut[] = [];
      if (oldFrom < oldTo && newFrom < newTo) {
        const [from, to] = [shown.leaves[oldFrom]!.pos, endOf(shown.leaves[oldTo - 1]!)];
        while (gap < gaps.length && gaps[gap]!.to < from) gap++;
        for (let at = gap, block = newFrom; at < gaps.length && gaps[at]!.from < to; at++) {
          const one = gaps[at]!;
          while (block < newTo - 1 && endOf(leaves[block]!) <= one.newTo) block++;
          const isInBlock = leaves[block]!.pos < one.newFrom && one.newTo < endOf(leaves[block]!);
          const isTypedOver = one.from < one.to && one.to < to && isInBlock;
          cuts.push({
            old: shownIndexOf(shown, one.from, oldFrom),
            next: shownIndexOf(next, one.newFrom, newFrom),
            to: isTypedOver && one.newFrom < one.newTo ? shownIndexOf(shown, one.to, oldFrom) : undefined,
          });
        }
      }
      const isPartial =
        hasHiddenContent(shown, group, start, start + length) || made.some(({ isWhole }) => !isWhole);
      for (const change of changesWithin({ start, old: piecesOf(old), isPartial }, piecesOf(made), cuts))
        changes.push(change);
    }
    start += length;
  }
  return { leaves, sources: sources.concat(shown.sources.slice(region.oldTo)), changes };
}

/**
 * If an edit changes only the content of stray text, returns that content as stray text again. An end for the block would
 * compete with the text that others type there and at the start of the next block.
 */
function straySource(
  { leaves, sources }: RenderedDocument,
  next: readonly Leaf[],
  { oldFrom, oldTo, newFrom, newTo }: Group,
  ids: readonly string[],
  kept: Matches,
): BlockSource | undefined {
  const strayMarks = sources[oldFrom]?.strayMarks;
  if (strayMarks === undefined || oldTo - oldFrom !== 1 || newTo - newFrom !== 1) return undefined;
  const [old, leaf] = [leaves[oldFrom]!, next[newFrom]!];
  const isSameBlock =
    old.node.sameMarkup(leaf.node) &&
    hasSameContainers(old, leaf, leaves[oldFrom - 1], next[newFrom - 1]) &&
    ids.join() === sources[oldFrom]!.ids.join();
  // New text stays in the block only next to a character that remains.
  if (!isSameBlock || textRanges(kept, old.pos + 1, endOf(old) - 1).length === 0) return undefined;
  const pieces = withAttributes(inlinePieces(leaf.node), strayMarks);
  return { pieces, length: lengthOf(pieces), hasEnd: false, isWhole: isWhole(leaf.node), ids, strayMarks };
}

const piecesOf = (sources: readonly BlockSource[]): readonly Piece[] =>
  sources.length === 1 ? sources[0]!.pieces : sources.flatMap(({ pieces }) => pieces);

const endOf = ({ node, pos }: Leaf): number => pos + node.nodeSize;

/** Pairs the blocks whose start or end was kept, and divides both documents at these places. */
function pairBlocks(
  { leaves: old, sources }: RenderedDocument,
  next: readonly Leaf[],
  kept: Matches,
): { readonly groups: Group[]; readonly origins: (number | undefined)[] } {
  const groups: Group[] = [];
  const origins = new Array<number | undefined>(next.length).fill(undefined);
  const isPaired = new Uint8Array(old.length);
  let [oldFrom, newFrom, run, at] = [0, 0, 0, 0];
  const endGroup = (oldTo: number, newTo: number): void => {
    if (oldTo === oldFrom && newTo === newFrom) return;
    groups.push({ oldFrom, oldTo, newFrom, newTo });
    const isOneToOne = oldTo - oldFrom === newTo - newFrom;
    for (let i = oldFrom, j = newFrom; i < oldTo && j < newTo; i++, j++)
      if (isOneToOne || isPaired[i] === 0) origins[j] ??= i;
    oldFrom = oldTo;
    newFrom = newTo;
  };
  /** Returns the new position of the token at `pos`, or -1. Moves `at` to the new block there. */
  const follow = (pos: number): number => {
    while (run < kept.length && kept[run]!.shown + kept[run]!.length <= pos) run++;
    const match = kept[run];
    if (match === undefined || pos < match.shown) return -1;
    const now = pos - match.shown + match.text;
    while (at < next.length - 1 && endOf(next[at]!) <= now) at++;
    return now;
  };
  /** Stray text directly before the end of an empty block would be read as the text of that block. */
  const precedesEmptyBlock = (leaf: Leaf): boolean => {
    const end = mapIndex("text", kept, endOf(leaf) - 1);
    return next.find(({ pos }) => pos > end)?.node.nodeSize === 2;
  };
  /** Whether a block needs its end character when its neighbors change. An empty block alone in a container does not. */
  const lacksEnd = (index: number): boolean =>
    sources[index]?.hasEnd === false &&
    (sources[index].strayMarks === undefined || precedesEmptyBlock(old[index]!)) &&
    (sources[index].length > 0 || old[index]!.path.at(-1)?.node.childCount !== 1);
  for (let index = 0; index < old.length; index++) {
    const leaf = old[index]!;
    if (follow(leaf.pos) === next[at]?.pos) {
      if (!lacksEnd(index - 1) && !lacksEnd(index)) endGroup(index, at);
      origins[at] ??= index;
      isPaired[index] = 1;
    }
    if (follow(endOf(leaf) - 1) === endOf(next[at] ?? leaf) - 1 && at < next.length) {
      // If only the end of a block is left, and now ends an earlier block, the user has removed the whole block.
      const before = kept[run - 1];
      const isRemoved =
        oldFrom < index &&
        newFrom === at &&
        isPaired[oldFrom] === 1 &&
        kept[run]!.shown === endOf(leaf) - 1 &&
        before !== undefined &&
        before.shown + before.length < endOf(old[oldFrom]!) &&
        !lacksEnd(oldFrom);
      if (isRemoved) endGroup(oldFrom + 1, at + 1);
      origins[at] ??= index;
      isPaired[index] = 1;
      if (!lacksEnd(index)) endGroup(index + 1, at + 1);
    }
  }
  endGroup(old.length, next.length);
  return { groups, origins };
}

function isSame(old: readonly Leaf[], next: readonly Leaf[], group: Group): boolean {
  if (group.oldTo - group.oldFrom !== group.newTo - group.newFrom) return false;
  for (let i = group.oldFrom, j = group.newFrom; i < group.oldTo; i++, j++) {
    const isEqual = old[i]!.node.eq(next[j]!.node);
    if (!isEqual || !hasSameContainers(old[i]!, next[j]!, old[i - 1], next[j - 1])) return false;
  }
  return true;
}

/** Returns the parts of the groups that are in a region. */
function within(groups: readonly Group[], { from, oldTo, newTo }: Region): Group[] {
  return groups
    .filter((group) => Math.max(group.oldTo, group.newTo) > from)
    .filter((group) => group.oldFrom < oldTo || group.newFrom < newTo)
    .map((group) => ({
      oldFrom: Math.max(group.oldFrom, from),
      newFrom: Math.max(group.newFrom, from),
      oldTo: Math.min(group.oldTo, oldTo),
      newTo: Math.min(group.newTo, newTo),
    }));
}

/** Leaves out the ends of blocks that have no end character yet. Adding that character is a replacement of its own. */
function storedPositions({ document, leaves, sources }: RenderedDocument): Matches {
  const open = leaves.filter((_, index) => !sources[index]!.hasEnd);
  return survivors(
    document.content.size,
    open.map((leaf): Splice => [endOf(leaf) - 1, 1, 1]),
  );
}

/** Returns the replaced ranges of the old document. The last range is open. */
function gapsOf(kept: Matches): ChangedRange[] {
  const gaps: ChangedRange[] = [];
  let [from, newFrom] = [0, 0];
  for (const { shown, text, length } of kept) {
    if (shown > from || text > newFrom) gaps.push({ from, to: shown, newFrom, newTo: text });
    [from, newFrom] = [shown + length, text + length];
  }
  return [...gaps, { from, to: Infinity, newFrom, newTo: Infinity }];
}

/** Whether the text has hidden content in or next to a group, which has the shown characters from `start` to `end`. */
function hasHiddenContent(
  { sources, matches, textLength }: RenderedDocument,
  { oldFrom, oldTo }: Group,
  start: number,
  end: number,
): boolean {
  return (
    nextTextIndex(matches, end, textLength) - mapIndex("text", matches, start) !== end - start ||
    sources.slice(Math.max(0, oldFrom - 1), oldTo + 1).some((source) => !source.isWhole)
  );
}

/** Where a replacement begins, in the old and in the new characters of a group. */
interface Cut {
  readonly old: number;
  readonly next: number;
  /** The end of the old characters, if the user typed over them. */
  readonly to?: number | undefined;
}

/** Returns one change for each replacement in a group, so that the characters between replacements stay in the text. */
function changesWithin(whole: Omit<Change, "edits">, next: Change["old"], cuts: readonly Cut[]): Change[] {
  const { start, old, isPartial } = whole;
  const [first, ...rest] = cuts;
  if (rest.length === 0 || first === undefined)
    return [{ ...whole, edits: editsBetween(old, next, first?.old ?? Infinity, first?.to) }];
  const [before, after] = [textOf(old), textOf(next)];
  const later = rest.filter(
    (cut) => !isLow(before.charCodeAt(cut.old)) && !isLow(after.charCodeAt(cut.next)),
  );
  return [first, ...later].map((cut, index) => {
    const [from, newFrom] = index === 0 ? [0, 0] : [cut.old, cut.next];
    const was = slicePieces(old, from, later[index]?.old);
    const now = slicePieces(next, newFrom, later[index]?.next);
    const edits = editsBetween(was, now, cut.old - from, cut.to === undefined ? undefined : cut.to - from);
    return { edits, start: start + from, old: index === 0 ? old : slicePieces(old, from), isPartial };
  });
}
