import { describe } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import type { Sequence } from "./sequence.ts";

/** Whether a cursor stays next to the character on its left or next to the character on its right. */
export type CursorSide = "left" | "right";

/** A position in a sequence, as plain data to store or send. Without `replica`, the cursor is at the start or the end. */
export interface Cursor {
  readonly side: CursorSide;
  readonly replica?: string;
  readonly seq?: number;
  /** Set in a document that has discarded history: the `epoch` and `mark` of its version. */
  readonly epoch?: number;
  readonly mark?: number;
}

export function cursorAt(sequence: Sequence, index: number, side: CursorSide): Cursor {
  if (side !== "left" && side !== "right")
    throw new InvalidArgumentError(`The side of a cursor must be "left" or "right", not ${describe(side)}.`);
  const { tree, replicas } = sequence;
  if (index === (side === "left" ? 0 : sequence.length)) return { side };
  tree.seekBefore(side === "left" ? index - 1 : index);
  return { side, replica: replicas.id(tree.replica), seq: tree.seq + tree.offset };
}

export function indexOfCursor(sequence: Sequence, cursor: Cursor): number | undefined {
  if (cursor === null || typeof cursor !== "object")
    throw new InvalidArgumentError(`A cursor must come from cursorAt, not ${describe(cursor)}.`);
  const { tree, replicas, log } = sequence;
  if (cursor.replica === undefined || cursor.seq === undefined)
    return cursor.side === "left" ? 0 : sequence.length;
  const replica = replicas.find(cursor.replica);
  if (replica === undefined || !(cursor.seq >= 0) || !log.isElement(replica, cursor.seq)) return undefined;
  tree.seekElement(replica, cursor.seq);
  const index = tree.index();
  return cursor.side === "left" && !tree.removed ? index + 1 : index;
}
