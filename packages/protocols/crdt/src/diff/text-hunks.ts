import { type Hunk, hunksBetween } from "./hunks.ts";

/** Longer words are compared letter by letter, because they are data or a script without spaces. */
const WORD_MAX = 32;
const LETTER = "(?:(?![\\u0e00-\\u0eff\\u3040-\\u9fff])[\\p{L}\\p{N}\\p{M}])";
const WORD = `(?<!${LETTER})${LETTER}{1,${WORD_MAX}}(?!${LETTER})`;
/** Words are matched first. Otherwise, keeping two spaces would count more than keeping a word. */
const TOKENS = [`${WORD}|[\\p{L}\\p{N}]`, `${WORD}|[^]`];

/**
 * The differences between two texts, in order. A word is replaced as a whole, unless it only gains or only loses letters in one
 * place. No hunk starts or ends inside a grapheme.
 */
export function textHunks(before: string, after: string): Hunk[] {
  const patterns = TOKENS.map((source) => new RegExp(source, "gu"));
  const hunks: Hunk[] = [];
  const add = ([from, to, start, end]: Hunk): void => {
    const last = hunks.at(-1);
    const floor = last?.[1] ?? 0;
    for (; from > floor && (splitsGrapheme(before, from) || splitsGrapheme(after, start)); from--) start--;
    if (last === undefined || from > floor) hunks.push([from, to, start, end]);
    else [last[1], last[3]] = [to, end];
  };
  const compare = (range: Hunk, level: number): void => {
    const [first, last] = [range[0], range[1]];
    let [from, to, start, end] = range;
    for (; from < to && start < end && before[from] === after[start]; from++) start++;
    for (; from < to && start < end && before[to - 1] === after[end - 1]; to--) end--;
    if (from === to && start === end) return;
    if (level === patterns.length) {
      add(from === to || start === end ? [from, to, start, end] : range);
      return;
    }
    // The equal ends are skipped, except for the words next to the difference.
    for (let left = WORD_MAX; left > 0 && from > first && before[from - 1]! > " "; left--, from--) start--;
    for (let left = WORD_MAX; left > 0 && to < last && before[to]! > " "; left--, to++) end++;
    const [old, olds] = tokensOf(before, from, to, patterns[level]!);
    const [fresh, freshes] = tokensOf(after, start, end, patterns[level]!);
    let [left, right] = [0, 0];
    for (const hunk of [...hunksBetween(old, fresh), [old.length, 0, 0, 0]]) {
      for (; left < hunk[0]!; left++, right++) {
        compare([from, olds[left]!, start, freshes[right]!], level + 1);
        from = olds[left]! + old[left]!.length;
        start = freshes[right]! + old[left]!.length;
      }
      [left, right] = [hunk[1]!, hunk[3]!];
    }
    compare([from, to, start, end], level + 1);
  };
  compare([0, before.length, 0, after.length], 0);
  // Extends the end of each hunk to the end of its grapheme. This may join it with the next hunk.
  for (const [at, hunk] of hunks.entries()) {
    const ceiling = hunks[at + 1]?.[0] ?? before.length;
    for (
      ;
      hunk[1] < ceiling && (splitsGrapheme(before, hunk[1]) || splitsGrapheme(after, hunk[3]));
      hunk[1]++
    )
      hunk[3]++;
  }
  return hunks;
}

/** The matches of a pattern in a range, and their indexes. */
function tokensOf(text: string, from: number, to: number, pattern: RegExp): [string[], number[]] {
  const [tokens, indexes]: [string[], number[]] = [[], []];
  const range = text.slice(from, to);
  for (let match = pattern.exec(range); match !== null; match = pattern.exec(range)) {
    tokens.push(match[0]);
    indexes.push(from + match.index);
  }
  return [tokens, indexes];
}

let segmenter: Intl.Segmenter | undefined;

function splitsGrapheme(text: string, index: number): boolean {
  if (index === 0 || index === text.length) return false;
  if (text[index - 1]! < "\u0300" && text[index]! < "\u0300") return text.startsWith("\r\n", index - 1);
  // Segmenting a whole text is slow. The window starts before a series of emoji, because flags are counted in pairs.
  let from = Math.max(0, index - 16);
  while (from > 0 && index - from < 2_048 && (text.charCodeAt(from) & 0xf800) === 0xd800) from--;
  segmenter ??= new Intl.Segmenter("en");
  return segmenter.segment(text.slice(from, index + 2)).containing(index - from)!.index !== index - from;
}
