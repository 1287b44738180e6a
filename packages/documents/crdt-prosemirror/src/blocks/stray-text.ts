import type { Attributes, Cursor, EditableRichText } from "@coterie/crdt";
import { isEqual } from "../equal.ts";
import { type Block, type Removal, removalsOf } from "./block.ts";
import { type BlockFormat, hasRemovalMark, lengthOf, type Piece } from "./block-text.ts";

/** The end of a removed block, at the offset `to` in the block that now contains its place. */
interface RemovedEnd {
  readonly removal: Removal;
  readonly to: number;
}

/**
 * Separates a block from stray text, which users typed in a block that another user removed. Stray text brings its block back,
 * without an end. Stray text of a removed table cell is hidden, because a single cell does not fit into the table. `offsetOf`
 * locates a cursor in the block, and `end` has the attributes of the block's end.
 */
export function withStrayText(block: Block, end: Attributes, offsetOf: (cursor: Cursor) => number): Block {
  const { pieces, format, hasEnd } = block;
  const isInGone = ({ gone }: Removal): boolean => format.in?.some(({ id }) => gone?.includes(id)) ?? false;
  const hiddenBy = removalsOf(end).find(isInGone);
  if (hiddenBy !== undefined) return { ...block, hiddenBy };
  if (!pieces.some(hasRemovalMark)) return block;
  const length = lengthOf(pieces);
  /** Returns the first removed end behind a marked piece, unless it is in a later block or an undo has restored the block. */
  const removedEnd = ({ attributes }: Piece, at: number): RemovedEnd | undefined => {
    const [first] = removalsOf(attributes)
      .map((removal) => ({ removal, to: offsetOf(removal.end) }))
      .filter(({ to }) => at < to && to <= length)
      .sort((a, b) => a.to - b.to);
    if (first === undefined || isInGone(first.removal)) return undefined;
    return hasEnd && first.to === length && isEqual(first.removal.format, format) ? undefined : first;
  };
  const parts: Block[] = [];
  const hidden = new Map<Piece, Removal>();
  let own: Piece[] = [];
  const cut = (at: BlockFormat, isStray = false): void => {
    if (own.length > 0)
      parts.push({ pieces: own, format: at, length: lengthOf(own), hasEnd: false, isStray, hidden });
    own = [];
  };
  let stray: RemovedEnd | undefined;
  let at = 0;
  for (const piece of pieces) {
    const found = removedEnd(piece, at);
    if (found !== undefined && found.removal.format === undefined) hidden.set(piece, found.removal);
    else if (found !== undefined && stray === undefined) {
      cut(format);
      stray = found;
    }
    own.push(piece);
    at += piece.insert.length;
    if (stray !== undefined && at >= stray.to) {
      // Other text before the stray text borrows this block's format, so the next edit must write all ends.
      cut(stray.removal.format!, own.every(hasRemovalMark) && parts.every(({ isStray }) => isStray));
      stray = undefined;
    }
  }
  if (hasEnd) parts.push({ pieces: own, format, length: lengthOf(own) + 1, hasEnd, hidden });
  else cut(format);
  return { ...block, parts, hidden };
}

/** Removes the hidden text of the cells that this replica has removed. */
export function eraseHiddenText(text: EditableRichText, blocks: readonly Block[]): void {
  const ranges: [index: number, length: number][] = [];
  let start = 0;
  for (const { pieces, length, hidden, hiddenBy } of blocks) {
    if (hiddenBy?.by === text.replica) ranges.push([start, length]);
    let at = start;
    for (const piece of hidden === undefined ? [] : pieces) {
      if (hidden!.get(piece)?.by === text.replica) ranges.push([at, piece.insert.length]);
      at += piece.insert.length;
    }
    start += length;
  }
  for (const [index, length] of ranges.reverse()) text.remove(index, length);
}
