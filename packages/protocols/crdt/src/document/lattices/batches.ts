// The delta of a lattice gets a gap whenever its transaction writes elsewhere. Each merge copies all gaps, and their number is
// limited. So a long transaction collects its deltas in batches.

import { TooLargeError } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import { LimitExceededError } from "../../errors.ts";
import { slicesOf } from "../../kernel/causal.ts";
import { joinDeltas } from "../../kernel/collect.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { type AnyMap, isLarge } from "../../kernel/large-map.ts";
import { keepNames } from "../../kernel/names.ts";
import type { Entry } from "../entries/entry.ts";
import type { Deltas } from "./deltas.ts";
import { Sweep, withSweeps } from "./sweep.ts";

const BATCH_GAPS_MAX = 128;

/** For a large set's merged delta: its parts that remove older events. `merge` drops their names, so a receiver would scan. */
const removals = /* @__PURE__ */ new WeakMap<object, Causal<unknown>[]>();

/** Merges a delta into the entry's delta. Returns false and changes nothing if the delta needs a new batch. */
export function addToBatch(entry: Entry, delta: Causal<unknown>): boolean {
  try {
    let gaps = 0;
    for (const bounds of entry.delta!.context.cloud.values()) gaps += bounds.length / 2;
    if (gaps > BATCH_GAPS_MAX) return false;
    merge(entry, delta);
    return true;
  } catch (error) {
    if (error instanceof LimitExceededError || error instanceof TooLargeError) return false;
    throw error;
  }
}

function merge(entry: Entry, delta: Causal<unknown>): void {
  const { type, dots } = entry.shape.leaf!;
  const merged = entry.delta!;
  if (!isLarge(dots, entry.store)) return type.merge(merged, delta);
  const earlier = getOrCreate(removals, merged, () =>
    merged.context.size > dots.size(merged.store)
      ? [{ store: new Map(merged.store as AnyMap), context: merged.context.snapshot().toMutable() }]
      : [],
  );
  const unknown = delta.context.size - delta.context.shared(merged.context);
  type.merge(merged, delta);
  if (unknown > dots.size(delta.store)) earlier.push(delta);
}

/** The changes of a transaction. There is only one, unless it would have too many gaps. */
export function changesOf(batches: readonly Deltas[]): Deltas[] {
  for (const batch of batches)
    for (const [entry, delta] of batch) {
      const named = removals.get(delta);
      if (named === undefined) continue;
      removals.delete(delta);
      keepNames(entry.shape.leaf!.type, delta, named, entry);
    }
  const whole = batches.length === 1 ? batches[0] : joined(batches);
  return whole === undefined ? batches.flatMap(sliced) : sliced(withSweeps(whole));
}

function joined(batches: readonly Deltas[]): Deltas | undefined {
  // A record key that was removed and added again can have several entries.
  const byKey = new Map<string, [Entry, Causal<unknown>[]]>();
  for (const [entry, delta] of batches.flat())
    getOrCreate(byKey, entry.key, (): [Entry, Causal<unknown>[]] => [entry, []])[1].push(delta);
  const whole: [Entry, Causal<unknown>][] = [];
  for (const [entry, deltas] of byKey.values()) {
    const delta = joinDeltas(entry.shape.leaf!.type, entry, deltas);
    if (delta === entry) return undefined;
    whole.push([entry, delta]);
  }
  return whole;
}

/** A single removal can have too many gaps, too. */
function sliced(deltas: Deltas): Deltas[] {
  const rest: Deltas[] = [];
  const first = deltas.map((pair): Deltas[number] => {
    const entry = pair[0];
    const slices = pair[1] instanceof Sweep ? [pair[1]] : slicesOf(entry.shape.dots!, pair[1]);
    if (slices.length === 1) return pair;
    for (const slice of slices.slice(1)) rest.push([[entry, slice]]);
    return [entry, slices[0]!];
  });
  return [first, ...rest];
}
