import type { Cursor, EditableRichText } from "@coterie/crdt";
import { blockEnd } from "./block-text.ts";

/** Number of characters to read at a time when searching for a block's end. */
const chunkSize = 1_024;

/** Returns the index of the last block end before a place, or -1. */
export function endBefore(text: EditableRichText, place: number): number {
  for (let to = place; to > 0; to -= chunkSize) {
    const from = Math.max(0, to - chunkSize);
    const found = text.slice(from, to).lastIndexOf(blockEnd);
    if (found >= 0) return from + found;
  }
  return -1;
}

/** Returns the index of the first block end at or after a place, or the text's length. */
export function endFrom(text: EditableRichText, place: number): number {
  const { length } = text;
  for (let from = place; from < length; from += chunkSize) {
    const found = text.slice(from, Math.min(length, from + chunkSize)).indexOf(blockEnd);
    if (found >= 0) return from + found;
  }
  return length;
}

/** Returns the cursor right behind the character at an index. It identifies that character. */
export function cursorBehind(text: EditableRichText, index: number): Cursor {
  return { ...text.cursorAt(index, "right"), side: "left" };
}

/** Returns the index of the character that a result of `cursorBehind` identifies, or undefined if it was removed. */
export function characterAt(text: EditableRichText, cursor: Cursor): number | undefined {
  const index = text.indexOf({ ...cursor, side: "right" });
  return index === text.indexOf(cursor) ? undefined : index;
}
