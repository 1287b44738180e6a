import { readIds, writeIds } from "../bytes/ids.ts";
import { kind } from "../bytes/kind.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import type { ReplicaId } from "../replica.ts";
import { fromSets } from "./contexts.ts";
import { gapsMax, type Intervals } from "./intervals.ts";
import { contextOf, idsOf, intervalsOf } from "./replica-sets.ts";
import type { CausalContext, ReadonlyCausalContext } from "./types.ts";

/*
 * kind | ids | for each id: n, n times (gap, length) | checksum
 *
 * Each interval is relative to the end of the previous interval (initially 0): `gap` missing counters, at least one between
 * intervals, followed by `length + 1` counters in the set. Small gaps take small numbers, and each set has only one encoding.
 */

/** Encodes a causal context. Equal sets of dots have equal bytes. O(intervals). */
export function encodeCausalContext(context: ReadonlyCausalContext): Uint8Array {
  const ids = idsOf(contextOf(context));
  const writer = new Writer(kind.causalContext);
  writeIds(writer, ids);
  for (const id of ids) {
    const set = intervalsOf(context, id);
    writer.integer(set.length / 2);
    let end = 0;
    for (let i = 0; i < set.length; i += 2) {
      writer.integer(set[i]! - end - 1);
      writer.integer(set[i + 1]! - set[i]!);
      end = set[i + 1]!;
    }
  }
  return writer.finish();
}

/** Decodes the result of `encodeCausalContext`. Throws `MalformedBytesError` for anything else. */
export function decodeCausalContext(bytes: Uint8Array): CausalContext {
  const reader = new Reader(bytes, kind.causalContext);
  const sets = readIds(reader).map((id): [ReplicaId, Intervals] => [id, readIntervals(reader)]);
  reader.finish();
  return fromSets(sets);
}

function readIntervals(reader: Reader): Intervals {
  const count = reader.count(2);
  if (count === 0 || count > gapsMax + 1)
    reader.fail(`Invalid number of intervals: it must be from 1 to ${gapsMax + 1}`);
  const set: number[] = [];
  let end = 0;
  for (let i = 0; i < count; i++) {
    const gap = reader.integer();
    if (i > 0 && gap === 0) reader.fail("Two intervals are adjacent");
    const from = end + gap + 1;
    end = from + reader.integer();
    if (!Number.isSafeInteger(end)) reader.fail("A counter exceeds 2^53 - 1");
    set.push(from, end);
  }
  return set;
}
