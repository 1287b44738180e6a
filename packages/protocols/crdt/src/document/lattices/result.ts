import type { Dot, ReadonlyCausalContext } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import { Delta, eventsOf } from "../../kernel/causal.ts";
import { joinDeltas } from "../../kernel/collect.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import type { Entry } from "../entries/entry.ts";
import { Change } from "./change.ts";
import { raise, Sweep } from "./sweep.ts";

/** A store with more dots is not sent whole. A counter has one for each replica that has added to it. */
const DOTS_MAX = 8;

type Grouped = Map<string, { readonly entry: Entry; readonly deltas: Causal<unknown>[] }>;

/**
 * The effect of changes, without the values that they have overwritten. They must be all that a replica lacks. Undefined if their
 * deltas cannot be joined.
 */
export function resultOf(changes: Iterable<Change>): Change | undefined {
  const [parts, keys]: [Grouped, Grouped] = [new Map(), new Map()];
  for (const { deltas } of changes)
    for (const [entry, delta] of deltas) {
      const all = delta instanceof Sweep && delta.isOfKey ? keys : parts;
      getOrCreate(all, entry.key, () => ({ entry, deltas: [] })).deltas.push(delta);
    }
  const removals = new Map<string, readonly [Entry, Sweep]>();
  for (const [key, { entry, deltas }] of keys)
    removals.set(key, [entry, Sweep.of([], boundsOf(deltas), true)]);
  const result: (readonly [Entry, Causal<unknown>])[] = [];
  for (const { entry, deltas } of parts.values()) {
    const above: Sweep[] = [];
    for (let at: Entry | undefined = entry; at !== undefined && removals.size > 0; at = at.above)
      if (at.isKey && removals.has(at.mark.key)) above.push(removals.get(at.mark.key)![1]);
    const isRemoved = (id: string, counter: number): boolean => above.some((one) => one.has(id, counter));
    const delta = joined(entry.current(), deltas, above.length > 0 ? isRemoved : undefined);
    if (delta === undefined) return undefined;
    if (above.length === 0 || ![...eventsOf(delta)].every(({ id, counter }) => isRemoved(id, counter)))
      result.push([entry, delta]);
  }
  return new Change([...result, ...removals.values()], undefined, true);
}

function boundsOf(deltas: readonly Causal<unknown>[]): Map<string, number> {
  const bounds = new Map<string, number>();
  for (const delta of deltas) raise(bounds, eventsOf(delta));
  return bounds;
}

function joined(
  entry: Entry,
  deltas: readonly Causal<unknown>[],
  has: ReadonlyCausalContext["has"] | undefined,
): Causal<unknown> | undefined {
  const { type, dots } = entry.shape.leaf!;
  const store = (entry.store ?? []) as readonly Dot[];
  const hasSweep = deltas.some((delta) => delta instanceof Sweep);
  if (dots.joinFew && (hasSweep || store.length <= DOTS_MAX)) return Sweep.of(store, boundsOf(deltas), false);
  const delta = joinDeltas(type, entry, deltas);
  if (delta === entry) return undefined;
  if (has === undefined) return delta;
  return new Delta(dots.unknownTo(delta.store, { has } as ReadonlyCausalContext), [...eventsOf(delta)]);
}
