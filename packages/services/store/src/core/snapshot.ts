import { batches, snapshotRecords } from "@coterie/state-machine";
import { compact } from "./codec.ts";
import type { KeyValue, RevisionChanges } from "./keyspace.ts";
import { type LeaseId, leaseFields, leaseOf } from "./lease-id.ts";
import type { Lease } from "./leases.ts";
import { type OwnedRange, OwnedRanges } from "./owned-ranges.ts";
import type { Kept, RangeMigration, ReceivedPiece, State } from "./state.ts";
import { readKeys, type StoredKey, writeKeys } from "./stored-keys.ts";

// A snapshot is a list of records, each preceded by its length in 4 bytes: a head, the leases, the keys at the oldest readable
// revision, and the changes of each later revision, which the reader applies again. Field names are part of the format.

export interface Head {
  /**
   * 2: includes the state of a shard. 3: includes data stored next to the keys, and optionally the state of a shard. 4: may also
   * include a quota, and lease ids that are bigints.
   */
  readonly format: 1 | 2 | 3 | 4;
  readonly time: number;
  readonly compacted: number;
  readonly digest: number;
  readonly ofMany?: ShardHead;
  readonly kept?: Kept;
  readonly quota?: number;
  /** The changes that revision `compacted` has made. Earlier releases ignore this field. */
  readonly atCompacted?: readonly StoredKey[];
}

interface ShardHead {
  readonly revision: number;
  readonly held: readonly OwnedRange[];
  readonly past: readonly OwnedRange[];
  readonly gift: RangeMigration | null;
  readonly taken: readonly ReceivedPiece[];
  readonly reach: number;
}

/** The id, TTL and deadline of a lease. Each key stores the id of its lease. */
type StoredLease = readonly [LeaseId, number, number];
type StoredRecord =
  | Head
  | { readonly leases: StoredLease[] }
  | { readonly base: StoredKey[] }
  /** The changes of one revision. If keys only migrated, `quiet` is the number of this revision. */
  | { readonly done: StoredKey[]; readonly quiet?: number };

/** The approximate maximum size of a chunk. A single large value or revision may exceed it. */
const chunkBytes = 65_536;
const leasesInRecord = 5_000;
/** The approximate overhead of a stored key, in addition to the size of the key and its value. */
const keyBytes = 30;

const records = compact<StoredRecord>();
const { framed, read } = snapshotRecords({ encode, decode }, "little-endian");
/** The first bytes of records that contain only a list of keys. The list follows these bytes. */
const heads = { base: headOfKeys({ base: [] }), done: headOfKeys({ done: [] }) };

function headOfKeys(record: StoredRecord): Buffer {
  // The last two bytes encode the empty list.
  return Buffer.from(records.encode(record)).subarray(0, -2);
}

function encode(record: StoredRecord): Uint8Array {
  let bytes: Uint8Array | undefined;
  if ("base" in record) bytes = writeKeys(heads.base, record.base);
  else if ("done" in record && record.quiet === undefined) bytes = writeKeys(heads.done, record.done);
  return bytes ?? records.encode(record);
}

function decode({ buffer, byteOffset, length }: Uint8Array): StoredRecord {
  const bytes = Buffer.from(buffer, byteOffset, length);
  const base = readKeys(heads.base, bytes);
  if (base) return { base };
  const done = readKeys(heads.done, bytes);
  return done ? { done } : records.decode(bytes);
}

/** Writes the state at the time of the call, even if the state changes while the snapshot is being written. */
export function writeSnapshot(state: State): Iterable<Uint8Array> {
  const { keyspace, leases } = state;
  const { base, history } = keyspace.snapshot();
  const stored = [...leases].map(
    ({ exactId, ttlMs, deadline }: Lease): StoredLease => [exactId, ttlMs, deadline],
  );
  const head = headOf(state);
  const { atCompacted } = keyspace;
  const frames = function* (): Iterable<Uint8Array> {
    yield framed(
      atCompacted && head.compacted > 1 ? { ...head, atCompacted: atCompacted.map(storedKey) } : head,
    );
    for (let i = 0; i < stored.length; i += leasesInRecord)
      yield framed({ leases: stored.slice(i, i + leasesInRecord) });
    for (const batch of batches(base, chunkBytes, ({ key, value }) => key.length + value.length + keyBytes))
      yield framed({ base: batch.map(storedKey) });
    for (const done of history) yield framed(storedDone(done));
  };
  return (function* () {
    // Most revisions are small, so several records are combined into one chunk.
    for (const chunk of batches(frames(), chunkBytes, ({ length }) => length)) yield Buffer.concat(chunk);
  })();
}

/** The part of the state that contains neither keys nor leases. */
export function headOf(state: State): Head {
  const { time } = state;
  const { compacted, digest } = state.keyspace;
  const ofMany = state.isSharded ? { format: 2 as const, ofMany: shardHead(state) } : {};
  const kept = state.kept.changes > 0 ? { format: 3 as const, kept: state.kept } : {};
  const quota = state.quota === undefined ? {} : { quota: state.quota };
  const latest = state.needsVersion2 ? { format: 4 as const, ...quota } : {};
  return { format: 1, time, compacted, digest, ...ofMany, ...kept, ...latest };
}

function shardHead({ keyspace, owned, migration, received, reach }: State): ShardHead {
  return {
    revision: keyspace.revision,
    held: owned.now,
    past: owned.past,
    gift: migration ?? null,
    taken: [...received.values()],
    reach,
  };
}

function storedDone({ revision, changes, isQuiet }: RevisionChanges): StoredRecord {
  const done = changes.map(storedKey);
  return isQuiet ? { done, quiet: revision } : { done };
}

export function storedKey({
  key,
  value,
  created,
  revision,
  version,
  lease,
  exactLease,
}: KeyValue): StoredKey {
  return [key, value, created, revision, version, exactLease ?? lease];
}

export function keyValue([key, value, created, revision, version, lease]: StoredKey): KeyValue {
  return typeof lease === "number"
    ? { key, value, created, revision, version, lease }
    : { key, value, created, revision, version, ...leaseFields(lease) };
}

/** Reads a snapshot into a new state. Throws if the snapshot is invalid. */
export async function readSnapshot(chunks: AsyncIterable<Uint8Array>, state: State): Promise<void> {
  let isBegun = false;
  let revision = 0;
  /** Keys that have a lease in at least one of their versions. */
  const leased = new Set<string>();
  for await (const record of read(chunks)) {
    if ("format" in record) {
      begin(record, state);
      revision = record.ofMany?.revision ?? 0;
    } else if (!isBegun) throw new Error("The snapshot of a store has no head.");
    else if ("leases" in record) for (const lease of record.leases) state.leases.add(...lease);
    else if ("base" in record) for (const key of record.base) state.keyspace.add(keyValue(key));
    else redo(record, state);
    for (const [key, , , , , lease] of keysOf(record)) if (lease !== 0) leased.add(key);
    isBegun = true;
  }
  if (!isBegun) throw new Error("The snapshot of a store is empty.");
  state.keyspace.advance(revision);
  for (const key of leased) {
    const entry = state.keyspace.get(key);
    if (entry) state.leases.move(key, 0, leaseOf(entry));
  }
}

function keysOf(record: StoredRecord): readonly StoredKey[] {
  return "base" in record ? record.base : "done" in record ? record.done : [];
}

function redo({ done, quiet }: Extract<StoredRecord, { readonly done: StoredKey[] }>, state: State): void {
  const changes = done.map(keyValue);
  state.keyspace.redo({ revision: quiet ?? changes[0]!.revision, changes, isQuiet: quiet !== undefined });
}

export function begin(head: Head, state: State): void {
  const { format, time, compacted, digest, ofMany, kept, quota, atCompacted } = head;
  if (![1, 2, 3, 4].includes(format))
    throw new Error(`This snapshot of a store has format ${format}: a later release wrote it. Run that one.`);
  state.time = time;
  state.keyspace.begin(compacted, digest);
  if (atCompacted) state.keyspace.atCompacted = atCompacted.map(keyValue);
  if (kept) state.kept = kept;
  state.quota = quota;
  state.needsVersion2 = format >= 4;
  if (!ofMany) return;
  state.enableSharding();
  state.owned = new OwnedRanges(ofMany.held, ofMany.past);
  state.migration = ofMany.gift ?? undefined;
  state.reach = ofMany.reach;
  for (const piece of ofMany.taken) state.received.set(piece[0], piece);
}
