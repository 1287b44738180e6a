import type { Attributes, EditableRichText } from "@coterie/crdt";
import { isEqual } from "../equal.ts";
import { blockEnd, type Piece, removalMarks } from "./block-text.ts";

/** Changes to one range of a text. All positions refer to the text before the changes. */
export interface Edits {
  readonly at: number;
  readonly removed: number;
  readonly inserted: readonly Piece[];
  readonly formats: readonly {
    readonly at: number;
    readonly length: number;
    /** The previous formatting. */
    readonly before: Attributes;
    readonly attributes: Attributes;
  }[];
  /** Position in the block where the inserted text begins. */
  readonly origin: number;
}

export function textOf(pieces: readonly Piece[]): string {
  let text = "";
  for (const { insert } of pieces) text += insert;
  return text;
}

export const isLow = (unit: number): boolean => unit >= 0xdc00 && unit < 0xe000;

/**
 * Returns the changes between two lists of pieces. `from` is the start of the change according to the editor: a comparison
 * cannot tell which of several equal letters in a row was inserted. If `to` is set, the characters up to it were typed over, so
 * they are replaced even where the new characters are the same.
 */
export function editsBetween(
  before: readonly Piece[],
  after: readonly Piece[],
  from: number,
  to?: number,
): Edits {
  const [old, next] = [textOf(before), textOf(after)];
  if (old === next) {
    const at = Math.min(from, old.length);
    return { origin: at, at, removed: 0, inserted: [], formats: formatsBetween(before, after, 0) };
  }
  const lengthMax = Math.min(old.length, next.length);
  let start = 0;
  while (start < Math.min(lengthMax, from) && old.charCodeAt(start) === next.charCodeAt(start)) start++;
  let end = 0;
  while (end < lengthMax - start && old.at(-1 - end) === next.at(-1 - end)) end++;
  if (start + end < lengthMax)
    while (start < lengthMax - end && old.charCodeAt(start) === next.charCodeAt(start)) start++;
  if (to !== undefined) [start, end] = [Math.min(start, from), Math.min(end, old.length - to)];
  // Do not split surrogate pairs.
  if (isLow(old.charCodeAt(start)) || isLow(next.charCodeAt(start))) start = Math.max(0, start - 1);
  if (end > 0 && (isLow(old.charCodeAt(old.length - end)) || isLow(next.charCodeAt(next.length - end))))
    end--;
  const origin = start;
  // A new block is inserted after the previous block's end, so that concurrent text at that end stays in the previous block.
  if (
    start + end === old.length &&
    next.length > old.length &&
    end > 0 &&
    next[start] === blockEnd &&
    old[start] === blockEnd
  ) {
    const [was, now] = [slicePieces(before, start, start + 1), slicePieces(after, start, start + 1)];
    if (isEqual(was, now)) [start, end] = [start + 1, end - 1];
  }
  const [oldEnd, nextEnd] = [old.length - end, next.length - end];
  return {
    origin,
    at: start,
    removed: oldEnd - start,
    inserted: slicePieces(after, start, nextEnd),
    formats: [
      ...formatsBetween(slicePieces(before, 0, start), slicePieces(after, 0, start), 0),
      ...formatsBetween(slicePieces(before, oldEnd), slicePieces(after, nextEnd), oldEnd),
    ],
  };
}

export function slicePieces(pieces: readonly Piece[], from: number, to: number = Infinity): Piece[] {
  const found: Piece[] = [];
  let at = 0;
  for (const { insert, attributes } of pieces) {
    const part = insert.slice(Math.max(0, from - at), Math.max(0, to - at));
    if (part !== "") found.push({ insert: part, attributes });
    at += insert.length;
  }
  return found;
}

/** Returns the formatting changes between two versions of the same characters. */
function formatsBetween(before: readonly Piece[], after: readonly Piece[], start: number): Edits["formats"] {
  const formats: Edits["formats"][number][] = [];
  let [i, j, usedBefore, usedAfter, at] = [0, 0, 0, 0, start];
  while (i < before.length && j < after.length) {
    const [old, next] = [before[i]!, after[j]!];
    const length = Math.min(old.insert.length - usedBefore, next.insert.length - usedAfter);
    const attributes = difference(old.attributes, next.attributes);
    if (attributes !== undefined) formats.push({ at, length, before: old.attributes, attributes });
    at += length;
    usedBefore += length;
    usedAfter += length;
    if (usedBefore === old.insert.length) [i, usedBefore] = [i + 1, 0];
    if (usedAfter === next.insert.length) [j, usedAfter] = [j + 1, 0];
  }
  return formats;
}

function difference(before: Attributes, after: Attributes): Attributes | undefined {
  let changed: Record<string, unknown> | undefined;
  for (const name in before) if (!(name in after)) changed = { ...changed, [name]: null };
  for (const name in after)
    if (!isEqual(before[name], after[name])) changed = { ...changed, [name]: after[name] ?? null };
  return changed;
}

/** Inserts pieces. All text is inserted before any of it is formatted: otherwise formatting would extend to the next piece. */
export function insertAll(text: EditableRichText, place: number, pieces: readonly Piece[]): void {
  if (pieces.length === 0) return;
  text.insert(
    place,
    textOf(pieces),
    pieces.length === 1 ? pieces[0]!.attributes : removalMarks(pieces[0]!.attributes),
  );
  let at = place;
  for (const { insert, attributes } of pieces) {
    if (pieces.length > 1 && Object.keys(attributes).length > 0) text.format(at, insert.length, attributes);
    at += insert.length;
  }
}
