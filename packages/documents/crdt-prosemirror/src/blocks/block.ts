import type { Attributes, Cursor } from "@coterie/crdt";
import { type BlockFormat, hasRemovalMark, type Piece, removalMarks } from "./block-text.ts";

/** A block of a rich text. The last block may have no end character. */
export interface Block {
  readonly pieces: readonly Piece[];
  readonly format: BlockFormat;
  readonly length: number;
  readonly hasEnd: boolean;
  /** If the block contains stray text, the blocks to show instead. */
  readonly parts?: readonly Block[];
  /** Whether the block is stray text, which the removed end of its block separates from the next block. */
  readonly isStray?: boolean;
  /** The pieces that went with a removed table cell. */
  readonly hidden?: ReadonlyMap<Piece, Removal>;
  /** Set if the whole block went with a removed table cell. */
  readonly hiddenBy?: Removal;
}

/**
 * The value of the mark at the place of a removed block. Removing a block and joining it with the next block both remove its
 * end. Only this mark shows that text which others typed there belongs to the removed block, and not to the next one.
 */
export interface Removal {
  /** Right behind the removed end. */
  readonly end: Cursor;
  /** The block's format. Absent if the block was removed with its table cell. */
  readonly format?: BlockFormat;
  /** The ids of the rows or cells that were removed here. */
  readonly gone?: readonly string[];
  /** The replica that erases the text which goes with those cells. */
  readonly by?: string;
}

export function removalsOf(attributes: Attributes): Removal[] {
  const values = hasRemovalMark({ attributes }) ? Object.values(removalMarks(attributes)) : [];
  return (values as Removal[]).filter(({ end }) => typeof end === "object" && end !== null);
}
