import { type Hunk, hunksBetween } from "../diff/hunks.ts";
import { canonicalJson } from "../kernel/codec.ts";
import type { Attributes } from "../rich/mark.ts";
import type { FormattedText } from "../rich/rich-text.ts";
import type { AuthoredText } from "./authors.ts";

/** A piece of a text in a comparison of two versions. */
export interface TextPiece {
  readonly change: "same" | "added" | "removed" | "formatted";
  readonly text: string;
  /** The user who wrote an added or removed piece, if known. */
  readonly user?: string;
  /** The formatting in a rich text. */
  readonly attributes?: Attributes;
  /** The earlier formatting of a piece with the change `"formatted"`. */
  readonly attributesBefore?: Attributes;
}

/** One version of a text, with its formatting and its authors. */
export class TextSide {
  readonly text: string;
  readonly formats: Stretches<Attributes | undefined>;
  readonly users: Stretches<string | undefined>;

  constructor(value: string | readonly FormattedText[], authored: AuthoredText["pieces"] = []) {
    const runs = typeof value === "string" ? [] : value;
    this.text = typeof value === "string" ? value : runs.map(({ insert }) => insert).join("");
    this.formats = new Stretches(runs.map(({ insert, attributes }) => [insert.length, attributes]));
    this.users = new Stretches(authored.map(({ text, user }) => [text.length, user]));
  }
}

/** Values of consecutive ranges of a text, which are read from left to right. */
class Stretches<T> {
  readonly #all: readonly (readonly [length: number, value: T])[];
  #at = 0;
  #start = 0;

  constructor(all: readonly (readonly [length: number, value: T])[]) {
    this.#all = all;
  }

  /** The values at ascending indexes. Afterwards, reading begins again at the start. */
  atAll(indexes: readonly number[]): (T | undefined)[] {
    const values = indexes.map((index) => this.at(index)[0]);
    [this.#at, this.#start] = [0, 0];
    return values;
  }

  /** The value at an index, and for how many units it stays the same. */
  at(index: number): readonly [value: T | undefined, length: number] {
    for (; this.#at < this.#all.length; this.#at++) {
      const [length, value] = this.#all[this.#at]!;
      if (index < this.#start + length) return [value, this.#start + length - index];
      this.#start += length;
    }
    return [undefined, Number.POSITIVE_INFINITY];
  }
}

/** A word, or any other character with its modifiers. Scripts without spaces are compared by characters. */
const TOKEN =
  /(?:(?![\u0e00-\u0eff\u3040-\u9fff])[\p{L}\p{N}]\p{M}*)+|\p{RI}{2}|[\s\S](?:\p{M}|\p{Emoji_Modifier}|\u200d\p{Extended_Pictographic})*/gu;

/** Compares two versions of a text word by word. The pieces contain both texts completely. */
export function textPieces(before: TextSide, after: TextSide): TextPiece[] {
  const pieces: TextPiece[] = [];
  let [left, right] = [0, 0];
  for (const [from, to, start, end] of changedRanges(before, after)) {
    addKept(pieces, before, after, left, right, from - left);
    addChanged(pieces, "removed", before, from, to);
    addChanged(pieces, "added", after, start, end);
    [left, right] = [to, end];
  }
  addKept(pieces, before, after, left, right, before.text.length - left);
  return pieces;
}

function changedRanges(was: TextSide, is: TextSide): Hunk[] {
  const before = was.text;
  const [old, fresh] = [before.match(TOKEN) ?? [], is.text.match(TOKEN) ?? []];
  const [olds, freshes] = [offsetsOf(old), offsetsOf(fresh)];
  const hunks = hunksBetween(old, fresh).map((hunk): Hunk => [...hunk]);
  slideToAuthors(hunks, old, fresh, was.users.atAll(olds), is.users.atAll(freshes));
  const ranges: Hunk[] = [];
  for (const [from, to, start, end] of hunks) {
    const last = ranges.at(-1);
    // A replaced phrase is easier to read as a whole than as single words between kept spaces.
    const joins = last && last[0] < last[1] && from < to && before.slice(last[1], olds[from]) === " ";
    if (joins) [last[1], last[3]] = [olds[to]!, freshes[end]!];
    else ranges.push([olds[from]!, olds[to]!, freshes[start]!, freshes[end]!]);
  }
  return ranges;
}

/**
 * If words repeat, an insertion or removal fits in several places. Moves each one so that the words that count as kept have the
 * same user in both versions.
 */
function slideToAuthors(
  hunks: Hunk[],
  old: readonly string[],
  fresh: readonly string[],
  oldUsers: readonly (string | undefined)[],
  freshUsers: readonly (string | undefined)[],
): void {
  for (let i = 0; i < hunks.length; i++) {
    const [from, to, start, end] = hunks[i]!;
    if (from < to && start < end) continue;
    const [tokens, first, last] = from === to ? [fresh, start, end] : [old, from, to];
    const [leftMax, rightMax] = [from - (hunks[i - 1]?.[1] ?? 0), (hunks[i + 1]?.[0] ?? old.length) - to];
    let by = 0;
    while (
      by < rightMax &&
      tokens[first + by] === tokens[last + by] &&
      oldUsers[to + by] !== freshUsers[end + by]
    )
      by++;
    if (by === 0)
      while (
        -by < leftMax &&
        tokens[first + by - 1] === tokens[last + by - 1] &&
        oldUsers[from + by - 1] !== freshUsers[start + by - 1]
      )
        by--;
    hunks[i] = [from + by, to + by, start + by, end + by];
  }
}

function offsetsOf(tokens: readonly string[]): number[] {
  const offsets = [0];
  for (const { length } of tokens) offsets.push(offsets.at(-1)! + length);
  return offsets;
}

function addKept(
  pieces: TextPiece[],
  before: TextSide,
  after: TextSide,
  left: number,
  right: number,
  size: number,
): void {
  for (let done = 0; done < size;) {
    const [was, wasLength] = before.formats.at(left + done);
    const [attributes, length] = after.formats.at(right + done);
    const text = after.text.slice(right + done, right + Math.min(size, done + wasLength, done + length));
    if (attributes === undefined) pieces.push({ change: "same", text });
    else if (canonicalJson(was) === canonicalJson(attributes))
      pieces.push({ change: "same", text, attributes });
    else pieces.push({ change: "formatted", text, attributes, attributesBefore: was! });
    done += text.length;
  }
}

function addChanged(
  pieces: TextPiece[],
  change: "added" | "removed",
  side: TextSide,
  from: number,
  to: number,
): void {
  for (let at = from; at < to;) {
    const [attributes, formatted] = side.formats.at(at);
    const [user, written] = side.users.at(at);
    const text = side.text.slice(at, Math.min(to, at + formatted, at + written));
    pieces.push({ change, text, ...(user !== undefined && { user }), ...(attributes && { attributes }) });
    at += text.length;
  }
}
