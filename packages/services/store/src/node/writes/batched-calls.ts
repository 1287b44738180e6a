import type { ReadOptions } from "@coterie/log-engine";
import { batchLimits, type Size } from "../../core/batch.ts";

/** A call that waits for the other calls of its turn. */
export interface BatchedCall<Value> {
  readonly options: ReadOptions & { readonly endsAtSilence?: boolean };
  readonly reserveShare?: number;
  readonly size: Size;
  readonly resolve: (value: Value | Promise<Value>) => void;
  readonly reject: (error: unknown) => void;
}

/** Divides calls into batches, and keeps their order. */
export function inBatches<Call extends BatchedCall<never>>(
  calls: readonly Call[],
  countMax: number,
): Call[][] {
  const batches: Call[][] = [];
  let [bytes, entries] = [0, 0];
  for (const call of calls) {
    const last = batches.at(-1);
    bytes += call.size.bytes;
    entries += call.size.entries;
    const fits =
      last && last.length < countMax && bytes <= batchLimits.bytes && entries <= batchLimits.entries;
    if (fits && areAlike(last[0]!, call)) last.push(call);
    else {
      batches.push([call]);
      ({ bytes, entries } = call.size);
    }
  }
  return batches;
}

/** The log can withdraw only a whole command. So calls share one only if they also give up together. */
function areAlike(one: BatchedCall<never>, other: BatchedCall<never>): boolean {
  const { signal, timeoutMs, consistency, maxStalenessMs, endsAtSilence } = one.options;
  const { options } = other;
  return (
    signal === options.signal &&
    timeoutMs === options.timeoutMs &&
    consistency === options.consistency &&
    maxStalenessMs === options.maxStalenessMs &&
    endsAtSilence === options.endsAtSilence &&
    one.reserveShare === other.reserveShare
  );
}
