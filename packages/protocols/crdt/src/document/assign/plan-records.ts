import { describe } from "../../arguments.ts";
import { isBytes } from "../../bytes/is-bytes.ts";
import { hunksBetween } from "../../diff/hunks.ts";
import { InvalidArgumentError, InvalidValueError } from "../../errors.ts";
import { idsOf, isThere, keysOf, needsMark } from "../contents/reading.ts";
import type { Target } from "../contents/writing.ts";
import { Entry } from "../entries/entry.ts";
import type { ListOfView, RecordView } from "../schema/schema.ts";
import { checkedKey } from "../views/record-views.ts";
import type { Write } from "./assignment.ts";
import { all, arrayOf, planBelow, propertiesOf } from "./plan.ts";

/** The most pairs of old and new values that are compared in one hunk. Larger hunks are paired in order. */
const PAIRS_MAX = 40_000;

export function planRecord(target: Target): Write<RecordView<never>> {
  const { entry, rest } = target;
  const values = propertiesOf(target);
  const writes: Write<RecordView<never>>[] = [];
  if (rest.length === 0)
    for (const key of keysOf(entry)) if (!values.has(key)) writes.push((record) => record.delete(key));
  for (const [key, value] of values) {
    const below = entry.under(checkedKey(key));
    const isNew = needsMark(below) && !isThere(below);
    if (isNew && rest.length > 1)
      throw new InvalidArgumentError(
        `The record has no key ${describe(key)}. Assign its whole value to add it.`,
      );
    // `add` clears hidden content, so a new value is compared with an empty one.
    const old = isNew ? new Entry(undefined, key, below.shape, below.context) : below;
    const write = planBelow(target, key, old, value);
    if (write === undefined && isThere(below)) continue;
    writes.push((record) => {
      if (isNew) record.add(key);
      write?.(record.at(key));
      // An empty value does not make its key present.
      if (!record.has(key)) record.add(key);
    });
  }
  return all(writes);
}

/** Values that differ are edited in place, so that concurrent changes to them survive. */
export function planListOf(target: Target): Write<ListOfView<never>> {
  const { writing, entry, rest, value } = target;
  const items = entry.field(entry.shape.numberOf("items")!);
  const olds = idsOf(entry).map((id) => items.under(id));
  if (rest.length > 0) {
    const at = rest[0] as number;
    if (typeof at !== "number" || olds[at] === undefined)
      throw new InvalidArgumentError(
        `The list has ${olds.length} values, and none at index ${describe(at)}.`,
      );
    const write = planBelow(target, at, olds[at], value);
    return write && ((list) => write(list.at(at)!));
  }
  const values = arrayOf(value);
  const sources = sourcesOf(
    olds.map((old) => summaryOf(writing.contents.value(old))),
    values.map(summaryOf),
  );
  const writes: Write<ListOfView<never>>[] = [];
  let next = 0;
  const removeUpTo = (source: number, at: number): void => {
    const count = source - next;
    if (count > 0) writes.push((list) => list.remove(at, count));
    next = source + 1;
  };
  for (const [at, one] of values.entries()) {
    const source = sources.get(at);
    try {
      if (source !== undefined) {
        const write = planBelow(target, at, olds[source]!, one);
        removeUpTo(source, at);
        if (write !== undefined) writes.push((list) => write(list.at(at)!));
        continue;
      }
    } catch (error) {
      // The old value cannot become the new one, for example because it has a set that only grows. A new value may fit.
      if (!(error instanceof InvalidValueError)) throw error;
    }
    const write = planBelow(target, at, new Entry(items, "", items.shape.values!), one);
    writes.push((list) => {
      const made = list.insert(at);
      write?.(made);
    });
  }
  removeUpTo(olds.length, values.length);
  return all(writes);
}

/** A text by which a value is recognised. It only selects which values are compared, so it need not be exact. */
function summaryOf(value: unknown): string {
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
function sourcesOf(before: readonly string[], after: readonly string[]): Map<number, number> {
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
  for (let [left, right] = [0, 0]; left < lefts.length && right < rights.length; )
    if (scores[left]![right] === scores[left]![right + 1]) right++;
    else if (scores[left]![right] === scores[left + 1]![right]) left++;
    else pairs.push([left++, right++]);
  return pairs;
}
