import { type Bytes, contains, isOneKey, type KeyRange, oneKey } from "../key-range.ts";
import { sizeOf } from "../keyspace/versions.ts";
import { mayLeave, type State } from "../state.ts";
import type { OwnedRange } from "./owned-ranges.ts";
import type { ShardSummary } from "./shard-summary.ts";

export interface Move {
  readonly keys: KeyRange;
  readonly to: number;
}

interface Range extends OwnedRange {
  readonly shard: number;
}

/** For rebalancing, the migration limits are divided by this number. Small migrations delay clients less. */
const piecesPerMigration = 8;
/** Rebalancing starts when a shard exceeds the average size by more than this number of full-size migrations. */
const slack = 2;
/** A single key migrates with the keys after it, up to the limits divided by this number. This avoids many small ranges. */
const neighboursPerMigration = 64;
/** Small ranges return to the owner of the adjacent keys only if a shard has more than this fraction of `rangesMax` ranges. */
const strayShare = 0.01;

/**
 * The next migration that balances the sizes of the shards; undefined if none is needed. The start of a range migrates to the
 * shard that owns the preceding keys, which keeps the number of ranges low. If a shard has many ranges, small ranges that
 * migrated for a transaction return to the owner of the adjacent keys, once the history of the migration has been compacted.
 */
export function nextMove(all: readonly ShardSummary[], state: State, pieceBytes: number): Move | undefined {
  const { shard: from } = state;
  const { givenBytesMax, rangesMax } = state.limits;
  if (state.migration) return undefined;
  const sizes = all.map(({ bytes }) => bytes);
  const mean = sizes.reduce((sum, size) => sum + size, 0) / sizes.length;
  const isLarge = sizes[from]! > mean + (slack * givenBytesMax) / piecesPerMigration;
  if (!isLarge && state.owned.now.length <= rangesMax * strayShare) return undefined;
  const ranges = all
    .flatMap(({ owned }, shard) => owned.now.map((held): Range => ({ ...held, shard })))
    .sort((a, b) => (a.from < b.from ? -1 : 1));
  if (!isLarge) return strayOf(state, ranges, from, pieceBytes);
  const smallest = sizes.indexOf(Math.min(...sizes));
  const moves = ranges.flatMap((held, i) => {
    const before = ranges[i - 1]?.shard ?? from;
    return held.shard === from
      ? [{ held, isAdjacent: before !== from && sizes[before]! < mean, before }]
      : [];
  });
  const { held, isAdjacent, before } = moves.find((one) => one.isAdjacent) ?? moves[0]!;
  const keys = beginningOf(state, held, pieceBytes);
  return keys && { keys, to: isAdjacent ? before : smallest };
}

function strayOf(state: State, ranges: readonly Range[], from: number, pieceBytes: number): Move | undefined {
  for (const [i, held] of ranges.entries()) {
    const [before, behind] = [ranges[i - 1], ranges[i + 1]];
    if (held.shard !== from || !before || before.shard === from || before.shard !== behind?.shard) continue;
    if (held.since > state.keyspace.compacted) continue;
    const { from: start, to } = held;
    if (partOf(state, held, piecesPerMigration, pieceBytes).to === to)
      return { keys: { from: start, to }, to: before.shard };
  }
  return undefined;
}

/** The first part of a range that fits into one migration. Skips keys that are too large to migrate. */
function beginningOf(state: State, held: KeyRange, pieceBytes: number): KeyRange | undefined {
  for (let from: Bytes | null = held.from; from !== null && contains(held, from);) {
    const { to, count } = partOf(state, { from, to: held.to }, piecesPerMigration, pieceBytes);
    if (count > 0) return { from, to };
    from = to && oneKey(to).to;
  }
  return undefined;
}

/** The first key after the part of a range that fits into one rebalancing migration; null at the end of the keyspace. */
export function pieceOf(state: State, range: KeyRange, pieceBytes: number): Bytes | null {
  return partOf(state, range, piecesPerMigration, pieceBytes).to;
}

/** Extends a range that contains a single key by some of the keys after it. `held` is the owned range that contains the key. */
export function withNeighbours(
  state: State,
  { from, to }: KeyRange,
  held: KeyRange,
  pieceBytes: number,
): KeyRange {
  if (!isOneKey({ from, to }) || to === held.to) return { from, to };
  return { from, to: partOf(state, { from: to!, to: held.to }, neighboursPerMigration, pieceBytes).to };
}

/** The end and the number of keys of the first part of a range that fits into the migration limits divided by `pieces`. */
function partOf(
  state: State,
  range: KeyRange,
  pieces: number,
  pieceBytes: number,
): { readonly to: Bytes | null; readonly count: number } {
  const { givenKeysMax, givenBytesMax } = state.limits;
  let [count, bytes] = [0, 0];
  for (const found of state.keyspace.in(range)) {
    bytes += sizeOf(found);
    const isFull = count > 0 && (count >= givenKeysMax / pieces || bytes > givenBytesMax / pieces);
    if (isFull || !mayLeave(found, pieceBytes)) return { to: found.key, count };
    count++;
  }
  return { to: range.to, count };
}

/** The size of a range that may migrate. `around` also contains neighbouring keys that should migrate with the range. */
export interface Extent {
  /** The number of keys. Counting stops when a migration limit is exceeded. */
  readonly count: number;
  /** Exceeds the limit of a migration if one entry is too large to migrate. */
  readonly bytes: number;
  readonly around: KeyRange;
}

export function extentOf(state: State, keys: KeyRange, held: KeyRange, pieceBytes: number): Extent {
  const { givenKeysMax, givenBytesMax } = state.limits;
  let [count, bytes] = [0, 0];
  for (const found of state.keyspace.in(keys)) {
    bytes += mayLeave(found, pieceBytes) ? sizeOf(found) : givenBytesMax + 1;
    if (++count > givenKeysMax || bytes > givenBytesMax) break;
  }
  return { count, bytes, around: withNeighbours(state, keys, held, pieceBytes) };
}

/** How many of the latest changes are examined to find hot keys. */
const changesSeen = 1_000;
/** The number of start keys that are tried for the migrating range. */
const places = 16;

/**
 * The next migration from a hot shard. Undefined if the shard has less than twice the average load, or if no migration would
 * help. `writes` contains the changes per second of each shard.
 */
export function moveOffHotShard(
  writes: readonly number[],
  state: State,
  pieceBytes: number,
): Move | undefined {
  const mean = writes.reduce((sum, count) => sum + count, 0) / writes.length;
  if (state.migration || writes[state.shard]! < Math.max(state.limits.hotWrites, 2 * mean)) return undefined;
  const changed = state.keyspace
    .lastChanged(changesSeen)
    .filter((key) => state.owned.find(key))
    .sort();
  // Keys that receive more than half of the writes do not migrate, because they would only make the target shard hot.
  const countMax = Math.floor(changed.length / 2);
  let best: { readonly count: number; readonly keys: Move["keys"] } | undefined;
  for (let place = 0; place < places; place++) {
    const first = Math.floor((place * changed.length) / places);
    const key = changed[first];
    if (key === undefined) continue;
    const end = pieceOf(state, { from: key, to: state.owned.find(key)!.to }, pieceBytes);
    const to = before(changed[first + countMax], end);
    const count = changed.filter((one) => one >= key && (to === null || one < to)).length;
    if (key !== to && count <= countMax && count > (best?.count ?? 0))
      best = { count, keys: { from: key, to } };
  }
  return best && { keys: best.keys, to: writes.indexOf(Math.min(...writes)) };
}

function before(key: Bytes | undefined, end: Bytes | null): Bytes | null {
  return key !== undefined && (end === null || key < end) ? key : end;
}
