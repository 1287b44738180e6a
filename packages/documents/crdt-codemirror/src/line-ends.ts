import type { Text as Lines } from "@codemirror/state";

/**
 * Maps between editor positions and text indexes. An editor counts each line end as one character, but a Windows line end in a
 * text has two characters.
 */
export interface LineEnds {
  /** Converts an editor position to a text index. */
  indexOf(lines: Lines, place: number): number;
  /** Converts a text index to an editor position. */
  placeOf(lines: Lines, index: number): number;
  /** Converts typed text to the text's line ends. */
  toText(typed: string): string;
  /** Converts inserted text to the editor's line ends; undefined if the inserted text has line ends of another kind. */
  toEditor(text: string): string | undefined;
}

/** The line ends, in addition to `\n`, that an editor without `lineSeparator` recognizes. */
const ANY_LINE_END = /\r\n?/g;
const MIXED_LINE_ENDS = /\r(?!\n)|(?<!\r)\n/;

const unix: LineEnds = {
  indexOf: (_, place) => place,
  placeOf: (_, index) => index,
  toText: (typed) => typed,
  toEditor: (text) => (text.includes("\r") ? undefined : text),
};

/** Used if `lineSeparator` is `\n`, because the editor then treats `\r` as an ordinary character. */
const untouched: LineEnds = { ...unix, toEditor: (text) => text };

const windows: LineEnds = {
  indexOf: (lines, place) => place + lines.lineAt(place).number - 1,
  placeOf(lines, index) {
    let [low, high] = [1, lines.lines];
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (lines.line(middle).from + middle - 1 <= index) low = middle;
      else high = middle - 1;
    }
    // An index between the two characters of a line end maps to its start.
    return Math.min(index - (low - 1), lines.line(low).to);
  },
  toText: (typed) => typed.replaceAll("\n", "\r\n"),
  toEditor: (text) => (MIXED_LINE_ENDS.test(text) ? undefined : text.replaceAll("\r\n", "\n")),
};

/** Handles a text with several kinds of line ends. Stores the positions of line ends with more than one character. */
function mixed(text: string, separator: string | undefined): Omit<ReadText, "canFollow"> {
  const lineEnd = separator ?? /\r\n|\n/.exec(text)?.[0] ?? "\n";
  /** The positions of the line ends with more than one character, in order. */
  const long: number[] = [];
  let removed = 0;
  const content = text.replaceAll(separator ?? ANY_LINE_END, (found: string, ...rest: unknown[]) => {
    if (found.length > 1) long.push((rest.find((one) => typeof one === "number") as number) - removed);
    removed += found.length - 1;
    return "\n";
  });
  const excess = long.length > 0 ? removed / long.length : lineEnd.length - 1;
  /** Counts the line ends in `long` before a position. `more` is 0 for an editor position, and `excess` for a text index. */
  const before = (place: number, more: number): number => {
    let [low, high] = [0, long.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (long[middle]! + more * middle < place) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return {
    content,
    ends: {
      indexOf: (_, place) => place + excess * before(place, 0),
      placeOf: (_, index) => index - excess * before(index, excess),
      toText: (typed) => (lineEnd === "\n" ? typed : typed.replaceAll("\n", lineEnd)),
      toEditor: () => undefined,
    },
  };
}

export interface ReadText {
  /** The text with `\n` as its only line end. */
  readonly content: string;
  readonly ends: LineEnds;
  /** Whether changes can be applied one by one. Otherwise the text must be read again after each change. */
  readonly canFollow: boolean;
}

/** Reads a text as an editor shows it. `separator` is the editor's `lineSeparator`, if set. */
export function readLineEnds(text: string, separator: string | undefined): ReadText {
  if (separator === "\n") return { content: text, ends: untouched, canFollow: true };
  if (separator === undefined) {
    if (!text.includes("\r")) return { content: text, ends: unix, canFollow: true };
    if (!MIXED_LINE_ENDS.test(text))
      return { content: text.replaceAll("\r\n", "\n"), ends: windows, canFollow: true };
  }
  return { ...mixed(text, separator), canFollow: false };
}
