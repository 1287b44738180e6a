import { hunksBetween } from "../diff/hunks.ts";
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
  for (const [from, to, start, end] of changedRanges(before.text, after.text)) {
    addKept(pieces, before, after, left, right, from - left);
    addChanged(pieces, "removed", before, from, to);
    addChanged(pieces, "added", after, start, end);
    [left, right] = [to, end];
  }
  addKept(pieces, before, after, left, right, before.text.length - left);
  return pieces;
}

function changedRanges(before: string, after: string): [number, number, number, number][] {
  const [old, fresh] = [before.match(TOKEN) ?? [], after.match(TOKEN) ?? []];
  const [olds, freshes] = [offsetsOf(old), offsetsOf(fresh)];
  const ranges: [number, number, number, number][] = [];
  for (const [from, to, start, end] of hunksBetween(old, fresh)) {
    const last = ranges.at(-1);
    // A replaced phrase is easier to read as a whole than as single words between kept spaces.
    const joins = last && last[0] < last[1] && from < to && before.slice(last[1], olds[from]) === " ";
    if (joins) [last[1], last[3]] = [olds[to]!, freshes[end]!];
    else ranges.push([olds[from]!, olds[to]!, freshes[start]!, freshes[end]!]);
  }
  return ranges;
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
  for (let done = 0; done < size; ) {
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
  for (let at = from; at < to; ) {
    const [attributes, formatted] = side.formats.at(at);
    const [user, written] = side.users.at(at);
    const text = side.text.slice(at, Math.min(to, at + formatted, at + written));
    pieces.push({ change, text, ...(user !== undefined && { user }), ...(attributes && { attributes }) });
    at += text.length;
  }
}
