import type { Command } from "../commands.ts";
import { type Bytes, common, contains, type KeyRange, overlaps } from "../key-range.ts";
import type { State } from "../state.ts";
import { pieceOf } from "./pieces.ts";

// After a recovery from one survivor, the logs of the shards end at different moments. If keys were migrating then, one shard
// may lack its part of the migration. The keys then have two owners, or none.

export interface Repair {
  readonly shard: number;
  readonly command: Command;
  /** Set if no shard has any version of these keys. */
  readonly lost?: KeyRange | undefined;
}

/** Keys that a shard owns or has owned at a revision. */
interface Claim extends KeyRange {
  readonly state: State;
  readonly revision: number;
}

/** Keys without an owner, with the shard that had them last. */
interface Orphans {
  readonly keys: KeyRange;
  readonly source: Claim | undefined;
}

/** The next command that leads to one owner for each key; undefined at the end. Nothing else may write to the shards meanwhile. */
export function nextRepair(states: readonly State[], pieceBytes: number): Repair | undefined {
  const { gaps, rivals } = compareOwners(states);
  const former = states.flatMap(formerClaimsOf).sort((a, b) => b.revision - a.revision);
  const orphans = gaps.flatMap((gap) => [...orphansIn(gap, former)]);
  for (const { shard, migration } of states)
    if (migration && !orphans.some(({ source }) => source?.revision === migration.until))
      return { shard, command: { type: "forget", until: migration.until } };
  const latest = Math.max(...states.map(({ revision }) => revision));
  for (const one of orphans) {
    const able = states.filter(({ migration }) => !migration || !overlaps(migration.keys, one.keys));
    const target = able.find((state) => state === one.source?.state) ?? able[0];
    if (target) return adoption(one, target.shard, latest + 1, pieceBytes);
  }
  if (rivals) return surrender(rivals, pieceBytes);
  // Otherwise, a target could take the next migration for one that it has already received.
  const behind = states.find(({ revision }) => revision < latest);
  return behind && { shard: behind.shard, command: { type: "advance", revision: latest } };
}

/** The ranges without an owner, and two claims that overlap. */
function compareOwners(states: readonly State[]): { gaps: KeyRange[]; rivals: Claim[] | undefined } {
  const claims = states
    .flatMap((state) =>
      state.owned.now.map(({ from, to, since }) => {
        return { from, to, state, revision: Math.max(since, state.keyspace.compacted) };
      }),
    )
    .sort((a, b) => (a.from < b.from ? -1 : 1));
  const gaps: KeyRange[] = [];
  let rivals: Claim[] | undefined;
  let furthest: Claim | undefined;
  let end: Bytes | null = "";
  for (const claim of claims) {
    if (furthest && overlaps(furthest, claim)) rivals ??= [furthest, claim];
    if (end !== null && claim.from > end) gaps.push({ from: end, to: claim.from });
    if (end !== null && (claim.to === null || claim.to > end)) [furthest, end] = [claim, claim.to];
  }
  if (end !== null) gaps.push({ from: end, to: null });
  return { gaps, rivals };
}

/** The ranges that a shard has given away and can still read. */
function formerClaimsOf(state: State): Claim[] {
  const { owned, keyspace, migration } = state;
  const readable = owned.past.filter(({ until }) => until! >= keyspace.compacted);
  return [...readable, ...(migration ? [{ ...migration.keys, until: migration.until }] : [])].map(
    ({ from, to, until }) => ({ from, to, state, revision: until! }),
  );
}

/** Divides a gap by the last owners of its keys. `former` has the latest claims first. */
function* orphansIn(gap: KeyRange, former: readonly Claim[]): Iterable<Orphans> {
  const claims = former.filter((claim) => overlaps(claim, gap));
  const edges = claims.flatMap(({ from, to }) => (to === null ? [from] : [from, to]));
  const starts = [...new Set([gap.from, ...edges.filter((key) => contains(gap, key))])].sort();
  for (const [i, from] of starts.entries())
    yield { keys: { from, to: starts[i + 1] ?? gap.to }, source: claims.find((one) => contains(one, from)) };
}

function adoption({ keys, source }: Orphans, shard: number, until: number, pieceBytes: number): Repair {
  const isMigrating = source?.state.migration?.until === source?.revision;
  const found = source?.state.keyspace.in(keys, isMigrating ? undefined : source.revision) ?? [];
  const { entries, end } = pieceOf(found, pieceBytes);
  const piece = { from: keys.from, to: end ?? keys.to };
  const command: Command = { type: "take", keys: piece, from: shard, until, entries };
  return { shard, command, lost: source ? undefined : keys };
}

/** The shard with the older claim gives its keys up. The next repair deletes them, since they have an owner. */
function surrender(rivals: readonly Claim[], pieceBytes: number): Repair {
  const [older, newer] = rivals.toSorted((a, b) => a.revision - b.revision) as [Claim, Claim];
  const { shard, keyspace, limits } = older.state;
  const both = common(older, newer);
  const { end } = pieceOf(keyspace.in(both), Math.min(pieceBytes, limits.givenBytesMax), limits.givenKeysMax);
  const keys = { from: both.from, to: end ?? both.to };
  return { shard, command: { type: "give", keys, to: newer.state.shard, pieceBytes: 2 ** 30 } };
}
