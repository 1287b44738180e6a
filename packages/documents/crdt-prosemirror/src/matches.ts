/** A run of characters that the editor and the text have in common, with its position in each. */
export interface Match {
  readonly shown: number;
  readonly text: number;
  readonly length: number;
}

type Side = "shown" | "text";

/**
 * All matches in order. Characters between matches exist on one side only. If they are in the text, the schema or a plugin
 * hides them. If they are in the editor, other users have removed them.
 */
export type Matches = readonly Match[];

export function mergeAdjacent(matches: Matches): Match[] {
  const all: Match[] = [];
  for (const match of matches) {
    const last = all.at(-1);
    if (match.length === 0) continue;
    if (last && last.shown + last.length === match.shown && last.text + last.length === match.text)
      all[all.length - 1] = { ...last, length: last.length + match.length };
    else all.push(match);
  }
  return all;
}

/** Returns the matches after a change on one side. */
export function afterChange(
  matches: Matches,
  side: Side,
  at: number,
  removed: number,
  inserted: number,
): Match[] {
  const found: Match[] = [];
  for (const match of matches) {
    const [from, to] = [match[side], match[side] + match.length];
    const part = (start: number, end: number, shift: number): void => {
      if (start >= end) return;
      const skipped = start - from;
      const moved = { shown: match.shown + skipped, text: match.text + skipped, length: end - start };
      found.push({ ...moved, [side]: moved[side] + shift });
    };
    part(from, Math.min(to, at), 0);
    part(Math.max(from, at + removed), to, inserted - removed);
  }
  return mergeAdjacent(found);
}

/** Adds characters that were inserted on both sides. */
export function withMatch(matches: Matches, match: Match): Match[] {
  const index = matches.findIndex(({ shown }) => shown >= match.shown);
  const at = index < 0 ? matches.length : index;
  return mergeAdjacent([...matches.slice(0, at), match, ...matches.slice(at)]);
}

/**
 * Maps a position to the other side. A position between two matches stays between them, at the same distance from the first
 * match if possible.
 */
export function mapIndex(side: Side, matches: Matches, place: number): number {
  const other = side === "text" ? "shown" : "text";
  const index = matches.findLastIndex((one) => one[other] < place);
  const match = matches[index] ?? { shown: 0, text: 0, length: 0 };
  const [end, next] = [match[other] + match.length, matches[index + 1]];
  if (place <= end) return match[side] + place - match[other];
  const start = match[side] + match.length;
  if (next === undefined) return start;
  return place === next[other] ? next[side] : Math.min(start + place - end, next[side]);
}

/** Returns the text index of the first matching character at or after an editor position. */
export function nextTextIndex(matches: Matches, place: number, length: number): number {
  const match = matches.find((one) => one.shown + one.length > place);
  return match === undefined ? length : match.text + Math.max(0, place - match.shown);
}

/** Returns the text ranges that match a range of the editor. */
export function textRanges(matches: Matches, from: number, to: number): [from: number, to: number][] {
  return matches.flatMap(({ shown, text, length }): [number, number][] => {
    const [start, end] = [Math.max(from, shown), Math.min(to, shown + length)];
    return start < end ? [[start - shown + text, end - shown + text]] : [];
  });
}

/** Matches the common prefix and suffix of two strings. Used when the changes between the strings are unknown. */
export function commonEnds(shown: string, text: string): Match[] {
  const lengthMax = Math.min(shown.length, text.length);
  let start = 0;
  while (start < lengthMax && shown.charCodeAt(start) === text.charCodeAt(start)) start++;
  let end = 0;
  while (end < lengthMax - start && shown.at(-1 - end) === text.at(-1 - end)) end++;
  return mergeAdjacent([
    { shown: 0, text: 0, length: start },
    { shown: shown.length - end, text: text.length - end, length: end },
  ]);
}

/** Composes matches from the editor to a document with matches from that document to the text. */
export function composeMatches(first: Matches, second: Matches): Match[] {
  const found: Match[] = [];
  for (let i = 0, j = 0; i < first.length && j < second.length;) {
    const [one, other] = [first[i]!, second[j]!];
    const from = Math.max(one.text, other.shown);
    const to = Math.min(one.text + one.length, other.shown + other.length);
    if (from < to)
      found.push({
        shown: from - one.text + one.shown,
        text: from - other.shown + other.text,
        length: to - from,
      });
    if (one.text + one.length === to) i++;
    else j++;
  }
  return mergeAdjacent(found);
}

export function invertMatches(matches: Matches): Match[] {
  return matches.map(({ shown, text, length }) => ({ shown: text, text: shown, length }));
}

/** A replacement in a sequence. Its index counts the replacements before it. */
export type Splice = readonly [index: number, removed: number, inserted: number];

/**
 * Returns the elements of a sequence that survive some replacements: `shown` is their old index, and `text` their new index.
 * The runs are kept in a gap buffer, so replacements in ascending or descending order take constant time each.
 */
export function survivors(length: number, splices: Iterable<Splice>): Match[] {
  type Run = readonly [old: number | undefined, length: number];
  const left: Run[] = [];
  const right: Run[] = [[0, length]];
  let gap = 0;
  const moveGap = (index: number): void => {
    while (gap > index) {
      right.push(left.pop()!);
      gap -= right.at(-1)![1];
    }
    while (gap < index && right.length > 0) {
      const [old, size] = right.pop()!;
      const taken = Math.min(size, index - gap);
      if (taken < size) right.push([old === undefined ? old : old + taken, size - taken]);
      left.push([old, taken]);
      gap += taken;
    }
  };
  for (const [index, removed, inserted] of splices) {
    moveGap(index);
    const count = left.length;
    moveGap(index + removed);
    left.length = count;
    if (inserted > 0) left.push([undefined, inserted]);
    gap = index + inserted;
  }
  const found: Match[] = [];
  let at = 0;
  for (const [old, size] of left.concat(right.reverse())) {
    if (old !== undefined) found.push({ shown: old, text: at, length: size });
    at += size;
  }
  return mergeAdjacent(found);
}
