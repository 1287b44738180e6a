// The answering side of a comparison.
import type { Difference, Range } from "../../gen/dht.ts";
import { distance, type Identifier, identifierBits, xor } from "../identifiers.ts";
import type { RangeSet } from "../placement/range-set.ts";
import type { RangeReplica } from "../storage/range-replica.ts";

/** Ranges with at most this many entries are compared by a list of versions, larger ranges in parts. */
const versionsMax = 128;
const parts = 16;
/** No further ranges are added to an answer once it contains this many versions. */
const answerVersionsMax = 1_024;

/** A range for a request. Its checksum includes the horizons, so that equal ones need not be sent. */
export function rangeOf({ store, horizons }: RangeReplica, after: Identifier, upTo: Identifier): Range {
  return { after, upTo, sum: xor(store.sum(after, upTo).sum, horizons.sum(after, upTo)) };
}

/** The differences between this node's entries and those of the sender, as far as they fit into one message. */
export function differencesFrom(
  replica: RangeReplica,
  ranges: readonly Range[],
  owned: RangeSet,
): Difference[] {
  const differences: Difference[] = [];
  let versions = 0;
  for (const range of ranges) {
    if (versions >= answerVersionsMax) break;
    const difference = differenceIn(replica, range);
    versions += difference.versions.length;
    differences.push({ ...difference, owned: !difference.same && owned.covers(range.after, range.upTo) });
  }
  return differences;
}

function differenceIn(replica: RangeReplica, { after, upTo, sum: theirs }: Range): Omit<Difference, "owned"> {
  const { store, horizons } = replica;
  const { count, sum } = store.sum(after, upTo);
  const same = xor(sum, horizons.sum(after, upTo)) === theirs;
  const complete = replica.complete.covers(after, upTo);
  const difference = {
    complete,
    same,
    parts: [],
    versions: [],
    horizons: same ? [] : horizons.within(after, upTo),
  };
  if (same) return difference;
  // A single identifier cannot be split, however many keys share it.
  if (count > versionsMax && distance(after, upTo) !== 1)
    return { ...difference, parts: partsOf(replica, after, upTo) };
  const versions = [...store.within(after, upTo)].map(({ entry: { key, stamp } }) => ({ key, stamp }));
  return { ...difference, versions };
}

function partsOf({ store }: RangeReplica, after: Identifier, upTo: Identifier): Range[] {
  const whole = distance(after, upTo) || 2 ** identifierBits;
  const width = Math.ceil(whole / parts);
  const ranges: Range[] = [];
  for (let from = after, left = whole; left > 0; left -= width) {
    const to = left > width ? (from + width) % 2 ** identifierBits : upTo;
    ranges.push({ after: from, upTo: to, sum: store.sum(from, to).sum });
    from = to;
  }
  return ranges;
}
