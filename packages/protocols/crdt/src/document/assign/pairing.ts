/** Finds the old value of a `listOf` that each new value continues. */
import { isBytes } from "../../bytes/is-bytes.ts";
import { getOrCreate } from "../../collections.ts";
import { hunksBetween } from "../../diff/hunks.ts";

/** The most pairs of old and new values that are compared in one hunk. Larger hunks are paired in order. */
const PAIRS_MAX = 40_000;

/** A text by which a value is recognised. It only selects which values are compared, so it need not be exact. */
export function summaryOf(value: unknown): string {
  const sorted = (_: string, inner: unknown): unknown => {
    if (isBytes(inner)) return `${inner.length} ${inner.subarray(0, 64).join("")}`;
    if (inner === null || typeof inner !== "object" || Array.isArray(inner)) return inner;
    return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
  };
  try {
    return JSON.stringify(value, sorted) ?? "";
  } catch {
    return "";
  }
}

/** For each new index, the old index of an equal or similar value. The old indexes ascend. */
export function sourcesOf(before: readonly string[], after: readonly string[]): Map<number, number> {
  const sources = new Map<number, number>();
  const hunks = hunksBetween(before, after);
  // A value that only changed its place is not edited into another value.
  const [olds, news] = [new Set(before), new Set(after)];
  let [source, at] = [0, 0];
  for (const [from, to, start, end] of hunks) {
    while (at < start) sources.set(at++, source++);
    const lefts = indexes(from, to).filter((index) => !news.has(before[index]!));
    const rights = indexes(start, end).filter((index) => !olds.has(after[index]!));
    const pairs = similarPairs(
      lefts.map((index) => before[index]!),
      rights.map((index) => after[index]!),
    );
    for (const [left, right] of pairs) sources.set(rights[right]!, lefts[left]!);
    [source, at] = [to, end];
  }
  while (at < after.length) sources.set(at++, source++);
  return sources;
}

function indexes(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, at) => from + at);
}

/** Pairs summaries in order, so that the pairs have the largest share of their words in common. */
function similarPairs(before: readonly string[], after: readonly string[]): [number, number][] {
  if (before.length * after.length > PAIRS_MAX)
    return indexes(0, Math.min(before.length, after.length)).map((at) => [at, at]);
  // Field names are left out, because all values have them.
  const wordsOf = (summary: string): Set<string> =>
    new Set(
      summary
        .replace(/"\w*":/g, "")
        .match(/[\p{L}\p{N}]+/gu)
        ?.slice(0, 128),
    );
  const [lefts, rights] = [before.map(wordsOf), after.map(wordsOf)];
  const scores = indexes(0, lefts.length + 1).map(() => new Float64Array(rights.length + 1));
  for (let left = lefts.length - 1; left >= 0; left--)
    for (let right = rights.length - 1; right >= 0; right--) {
      let shared = 0.01;
      for (const word of lefts[left]!) if (rights[right]!.has(word)) shared++;
      const paired =
        (shared / (1 + lefts[left]!.size + rights[right]!.size)) ** 2 + scores[left + 1]![right + 1]!;
      scores[left]![right] = Math.max(paired, scores[left + 1]![right]!, scores[left]![right + 1]!);
    }
  const pairs: [number, number][] = [];
  for (let [left, right] = [0, 0]; left < lefts.length && right < rights.length;)
    if (scores[left]![right] === scores[left]![right + 1]) right++;
    else if (scores[left]![right] === scores[left + 1]![right]) left++;
    else pairs.push([left++, right++]);
  return pairs;
}

/**
 * Summaries that also recognise a value that was both moved and edited: it has the summary of the old value with its key. Equal
 * values keep their order.
 */
export function identitiesOf(olds: readonly unknown[], news: readonly unknown[]): [string[], string[]] {
  const [before, after] = [olds.map(summaryOf), news.map(summaryOf)];
  const [was, is] = [placesOf(before), placesOf(after)];
  const keys = Object.keys(typeof olds[0] === "object" ? (olds[0] ?? {}) : {}).flatMap((name) => {
    const [old, fresh] = [keysIn(olds, name), keysIn(news, name)];
    return old && fresh ? [{ name, places: placesOf(old), fresh }] : [];
  });
  const id = keys.find(({ name }) => name === "id");
  const deciding = id ? [id] : keys;
  for (const [summary, places] of is) {
    const equals = was.get(summary);
    if (equals?.length === places.length)
      for (const [count, at] of places.entries()) after[at] = before[equals[count]!] = `${summary} ${count}`;
  }
  const unmatched = new Set([...was].flatMap(([summary, places]) => (is.has(summary) ? [] : places)));
  for (const [summary, [at]] of is) {
    if (was.has(summary)) continue;
    const found = deciding.flatMap(({ places, fresh }) => places.get(fresh[at!]!) ?? []);
    // A new value may share some keys with a removed one, such as its owner.
    const isClear = found.length === deciding.length && new Set(found).size === 1;
    if (isClear && unmatched.delete(found[0]!)) after[at!] = before[found[0]!]!;
  }
  return [before, after];
}

/** Removes the pairs whose values differ in their field `id` and in anything else. Those are two items, however alike. */
export function dropStrangers(
  sources: Map<number, number>,
  olds: readonly unknown[],
  news: readonly unknown[],
): void {
  const [before, after] = [keysIn(olds, "id"), keysIn(news, "id")];
  if (!before || !after) return;
  const restOf = (value: unknown): string => summaryOf({ ...(value as object), id: undefined });
  for (const [at, source] of sources)
    if (after[at] !== before[source] && restOf(news[at]) !== restOf(olds[source])) sources.delete(at);
}

/** A field is a key if each value has another string there, such as a title. An `id` may also be a number. */
function keysIn(values: readonly unknown[], name: string): string[] | undefined {
  const keys = values.map((value) => (value as Record<string, string> | undefined)?.[name] as string);
  const isKey = (key: unknown): boolean =>
    typeof key === "string" ? key !== "" : name === "id" && typeof key === "number";
  return new Set(keys.filter(isKey)).size === keys.length ? keys : undefined;
}

function placesOf(texts: readonly string[]): Map<string, number[]> {
  const places = new Map<string, number[]>();
  for (const [at, text] of texts.entries()) getOrCreate(places, text, () => []).push(at);
  return places;
}

/** The result of `sourcesOf`, and the old indexes of the values that have changed their places. */
export function withMoved(
  sources: ReadonlyMap<number, number>,
  before: readonly string[],
  after: readonly string[],
): Map<number, number> {
  const [all, used, free] = [new Map(sources), new Set(sources.values()), new Map<string, number[]>()];
  for (let at = before.length - 1; at >= 0; at--)
    if (!used.has(at)) getOrCreate(free, before[at]!, () => []).push(at);
  for (const [at, summary] of after.entries()) {
    const source = all.get(at) ?? free.get(summary)?.pop();
    if (source !== undefined) all.set(at, source);
  }
  return all;
}
