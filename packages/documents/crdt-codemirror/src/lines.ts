import { ChangeSet, type ChangeSpec, Text as Lines } from "@codemirror/state";
import { textHunks } from "@coterie/crdt";

const isLow = (text: string, at: number): boolean => (text.charCodeAt(at) & 0xfc00) === 0xdc00;

/** Returns one replacement that changes `lines` to `wanted`, without splitting surrogate pairs. */
export function difference(lines: Lines, wanted: Lines): ChangeSet {
  const [before, after] = [lines.toString(), wanted.toString()];
  const lengthMax = Math.min(before.length, after.length);
  let from = 0;
  while (from < lengthMax && before[from] === after[from]) from++;
  if (from > 0 && (isLow(after, from) || isLow(before, from))) from--;
  let same = 0;
  while (same < lengthMax - from && before.at(-1 - same) === after.at(-1 - same)) same++;
  if (same > 0 && (isLow(after, after.length - same) || isLow(before, before.length - same))) same--;
  const insert = linesOf(after.slice(from, after.length - same));
  return ChangeSet.of({ from, to: before.length - same, insert }, before.length);
}

/** Returns equivalent changes that do not replace text with the same text. */
export function narrowed(changes: ChangeSet, lines: Lines): ChangeSet {
  const narrow: ChangeSpec[] = [];
  changes.iterChanges((from, to, _from, _to, insert) => {
    if (from === to || insert.length === 0) narrow.push({ from, to, insert });
    else
      for (const [first, last, start, end] of textHunks(lines.sliceString(from, to), insert.toString()))
        narrow.push({ from: from + first, to: from + last, insert: insert.slice(start, end) });
  });
  return ChangeSet.of(narrow, lines.length);
}

/** Splits a text whose only line end is `\n`. */
export function linesOf(text: string): Lines {
  return Lines.of(text.split("\n"));
}

/**
 * Extends a change to whole characters, because an input method may replace only the second half of an emoji. Unpaired
 * surrogates are removed.
 */
export function wholeCharacters(
  lines: Lines,
  from: number,
  to: number,
  insert: string,
): [number, number, string] {
  const around = (at: number): string => lines.sliceString(Math.max(0, at - 1), at + 1);
  const cuts = (at: number): boolean => at > 0 && at < lines.length && isLow(around(at), 1);
  const [first, last] = [cuts(from) ? from - 1 : from, cuts(to) ? to + 1 : to];
  const widened = lines.sliceString(first, from) + insert + lines.sliceString(to, last);
  return [first, last, widened.replace(/\p{Surrogate}/gu, "")];
}
