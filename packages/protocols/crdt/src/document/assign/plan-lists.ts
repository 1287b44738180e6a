import { getOrCreate } from "../../collections.ts";
import { type Hunk, hunksBetween } from "../../diff/hunks.ts";
import type { Codec } from "../../kernel/codec.ts";
import { checkedValue, fingerprint } from "../fingerprint.ts";
import type { ListSchema, ListView, MovableListView } from "../schema/schema.ts";
import type { Assignment, Write } from "./assignment.ts";
import { arrayOf, checkAt } from "./plan.ts";

/** JavaScript limits the number of arguments of a call. */
const BATCH = 10_000;

/** The new elements of a list or set, as a replica would store them. */
export function checkedValues({ path, value }: Assignment, codec: Codec<unknown>): unknown[] {
  return arrayOf(value).map((one, at) => checkAt([...path, at], () => checkedValue(codec, one)));
}

interface Comparison {
  readonly values: readonly unknown[];
  /** The fingerprints of the old and the new values. */
  readonly before: readonly string[];
  readonly after: readonly string[];
  readonly hunks: readonly Hunk[];
}

function compare(target: Assignment): Comparison {
  const { codec } = target.entry.shape.sequence as ListSchema<unknown>;
  const values = checkedValues(target, codec);
  const before = ((target.entry.part?.value() ?? []) as unknown[]).map((one) => fingerprint(codec, one));
  const after = values.map((one) => fingerprint(codec, one));
  return { values, before, after, hunks: hunksBetween(before, after) };
}

export function planList(target: Assignment): Write<ListView<unknown>> {
  const { values, hunks } = compare(target);
  if (hunks.length === 0) return undefined;
  return (list) => {
    for (const [from, to, start, end] of hunks) {
      if (from < to) list.remove(start, to - from);
      for (let at = start; at < end; at += BATCH)
        list.insert(at, ...values.slice(at, Math.min(end, at + BATCH)));
    }
  };
}

/** Items keep their identity: a value at another index is moved, and another value at the same place is set. */
export function planMovableList(target: Assignment): Write<MovableListView<unknown>> {
  const comparison = compare(target);
  const { values, before, after, hunks } = comparison;
  if (hunks.length === 0) return undefined;
  const sources = sourcesOf(comparison);
  return (list) => {
    const items = before.map((_, at) => list.itemAt(at)!);
    const kept = new Set(sources.values());
    for (const [from, to] of hunks.toReversed())
      for (let at = to - 1; at >= from; at--) if (!kept.has(at)) list.remove(at);
    for (const [from, , start, end] of hunks) {
      // Each item goes right after its predecessor. Items that are moved later may still be anywhere.
      let place = from === 0 ? 0 : list.indexOfItem(items[from - 1]!)! + 1;
      for (let at = start; at < end; at++, place++) {
        const source = sources.get(at);
        if (source === undefined) {
          list.insert(place, values[at]);
          continue;
        }
        const index = list.indexOfItem(items[source]!)!;
        if (index < place) place--;
        if (before[source] === after[at]) list.move(index, place);
        else {
          // The item stays where it is. Any items before it are moved away later.
          if (index < place) list.move(index, place);
          else place = index;
          list.set(place, values[at]);
        }
      }
    }
  };
}

/** For new indexes within hunks, the old index of the item that gets this place. */
function sourcesOf({ before, after, hunks }: Comparison): Map<number, number> {
  const removed = new Map<string, number[]>();
  for (const [from, to] of hunks.toReversed())
    for (let at = to - 1; at >= from; at--) getOrCreate(removed, before[at]!, () => []).push(at);
  const sources = new Map<number, number>();
  for (const [, , start, end] of hunks)
    for (let at = start; at < end; at++) {
      const source = removed.get(after[at]!)?.pop();
      if (source !== undefined) sources.set(at, source);
    }
  const moved = new Set(sources.values());
  for (const [from, to, start, end] of hunks)
    for (let [source, at] = [from, start]; source < to && at < end;)
      if (moved.has(source)) source++;
      else if (sources.has(at)) at++;
      else sources.set(at++, source++);
  return sources;
}
