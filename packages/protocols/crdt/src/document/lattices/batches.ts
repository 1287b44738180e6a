// The delta of a lattice gets a gap whenever its transaction writes elsewhere. Each merge copies all gaps, and their number is
// limited. So a long transaction collects its deltas in batches.
import { TooLargeError } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import { LimitExceededError } from "../../errors.ts";
import { type Causal, slicesOf } from "../../kernel/causal.ts";
import { joinDeltas } from "../../kernel/collect.ts";
import type { Entry } from "../entries/entry.ts";

/** The deltas of one change, with their entries. */
export type Deltas = readonly (readonly [Entry, Causal<unknown>])[];

const BATCH_GAPS_MAX = 128;

/** Merges a delta into the entry's delta. Returns false and changes nothing if the delta needs a new batch. */
export function addToBatch(entry: Entry, delta: Causal<unknown>): boolean {
  try {
    let gaps = 0;
    for (const bounds of entry.delta!.context.cloud.values()) gaps += bounds.length / 2;
    if (gaps > BATCH_GAPS_MAX) return false;
    entry.shape.leaf!.type.merge(entry.delta!, delta);
    return true;
  } catch (error) {
    if (error instanceof LimitExceededError || error instanceof TooLargeError) return false;
    throw error;
  }
}

/** The changes of a transaction. There is only one, unless it would have too many gaps. */
export function changesOf(batches: readonly Deltas[]): Deltas[] {
  const whole = batches.length === 1 ? batches[0] : joined(batches);
  return whole === undefined ? batches.flatMap(sliced) : sliced(whole);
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
    const slices = slicesOf(entry.shape.dots!, pair[1]);
    if (slices.length === 1) return pair;
    for (const slice of slices.slice(1)) rest.push([[entry, slice]]);
    return [entry, slices[0]!];
  });
  return [first, ...rest];
}
