import { batches, snapshotRecords } from "@coterie/state-machine";
import type { HistoryAges } from "../keyspace/history-ages.ts";
import type { Gap } from "../keyspace/lost-revisions.ts";
import type { KeyValue, Piece } from "../keyspace/versions.ts";
import { type LeaseId, leaseFields, leaseOf } from "../lease-id.ts";
import type { Lease } from "../leases.ts";
import { type OwnedRange, OwnedRanges } from "../shards/owned-ranges.ts";
import type { Kept, RangeMigration, ReceivedPiece, State } from "../state.ts";
import { finishWithPauses, type Pause, type Steps } from "../steps.ts";
import { compact } from "./codec.ts";
import { listHead, readKeysInSteps, type StoredKey, writeKeys } from "./stored-keys.ts";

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
  readonly reserveStart?: number;
  readonly ages?: HistoryAges;
  readonly gaps?: readonly Gap[];
  /** The changes that revision `compacted` has made. */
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
/** A revision with more changes is encoded in several steps. */
const changesInStep = 1_000;
/** The changes of the compacted revision are stored only up to this number, because they are encoded in one step. */
const atCompactedMax = 5_000;
/** The approximate overhead of a stored key, in addition to the size of the key and its value. */
const keyBytes = 30;

const records = compact<StoredRecord>();
const frames = snapshotRecords<Uint8Array>(
  { encode: (bytes) => bytes, decode: (bytes) => bytes },
  "little-endian",
);
const framed = (record: StoredRecord): Uint8Array => frames.framed(encode(record));
/** Stands between two chunks where the event loop should turn. */
const pauseMark = new Uint8Array();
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

function* decode({ buffer, byteOffset, length }: Uint8Array): Steps<StoredRecord> {
  const bytes = Buffer.from(buffer, byteOffset, length);
  const base = yield* readKeysInSteps(heads.base, bytes);
  if (base) return { base };
  const done = yield* readKeysInSteps(heads.done, bytes);
  return done ? { done } : records.decode(bytes);
}

/**
 * Writes the state at the time of the call, even if the state changes while the snapshot is being written. Only a reader that
 * uses `for await` gets the pauses.
 */
export function writeSnapshot(state: State, pause: Pause): Iterable<Uint8Array> & AsyncIterable<Uint8Array> {
  const { keyspace, leases } = state;
  const { base, pieces } = keyspace.piecewiseSnapshot();
  const stored = [...leases].map(
    ({ exactId, ttlMs, deadline }: Lease): StoredLease => [exactId, ttlMs, deadline],
  );
  const head = headOf(state);
  const atCompacted = storedAtCompacted(state);
  const parts = function* (): Iterable<Uint8Array> {
    yield framed(atCompacted && head.compacted > 1 ? { ...head, atCompacted } : head);
    for (let i = 0; i < stored.length; i += leasesInRecord)
      yield framed({ leases: stored.slice(i, i + leasesInRecord) });
    for (const batch of batches(base, chunkBytes, ({ key, value }) => key.length + value.length + keyBytes))
      yield framed({ base: batch.map(storedKey) });
    yield* historyParts(pieces);
  };
  // Most revisions are small, so several records are combined into one chunk.
  const chunks = batches(parts(), chunkBytes, (part) => (part === pauseMark ? chunkBytes : part.length));
  return {
    *[Symbol.iterator]() {
      for (const chunk of chunks) if (chunk[0] !== pauseMark) yield Buffer.concat(chunk);
    },
    async *[Symbol.asyncIterator]() {
      for (const chunk of chunks) {
        if (chunk[0] !== pauseMark) yield Buffer.concat(chunk);
        if (chunk.at(-1) === pauseMark) await pause();
      }
    },
  };
}

/** The records of the revisions. The record of a large revision comes in several parts. */
function* historyParts(pieces: Iterable<Piece>): Iterable<Uint8Array> {
  let migrated: StoredKey[] = [];
  let [lists, count]: [Uint8Array[], number] = [[], 0];
  for (const { revision, changes, isQuiet, rest } of pieces) {
    if (isQuiet) {
      migrated = migrated.concat(changes.map(storedKey));
      yield rest === undefined ? framed({ done: migrated.splice(0), quiet: revision }) : pauseMark;
    } else if (count === 0 && rest === undefined && changes.length <= changesInStep)
      yield framed({ done: changes.map(storedKey) });
    else {
      for (let i = 0; i < changes.length; i += changesInStep) {
        const done = changes.slice(i, i + changesInStep).map(storedKey);
        lists.push(encode({ done }).subarray(listHead(heads.done, done.length).length));
        count += done.length;
        yield pauseMark;
      }
      if (rest !== undefined) continue;
      lists.unshift(listHead(heads.done, count));
      const length = Buffer.alloc(4);
      length.writeUInt32LE(lists.reduce((sum, list) => sum + list.length, 0));
      yield* [length, ...lists];
      [lists, count] = [[], 0];
    }
  }
}

/** The changes of the compacted revision; undefined if they are unknown or too many. */
export function storedAtCompacted({ keyspace: { atCompacted } }: State): StoredKey[] | undefined {
  return atCompacted && atCompacted.length <= atCompactedMax ? atCompacted.map(storedKey) : undefined;
}

/** The part of the state that contains neither keys nor leases. */
export function headOf(state: State): Head {
  const { time } = state;
  const { compacted, digest } = state.keyspace;
  const ofMany = state.isSharded ? { format: 2 as const, ofMany: shardHead(state) } : {};
  const kept = state.kept.changes > 0 ? { format: 3 as const, kept: state.kept } : {};
  const quota = state.quota === undefined ? {} : { quota: state.quota };
  const reserve = state.reserveStart === undefined ? {} : { reserveStart: state.reserveStart };
  const latest = state.needsVersion2 ? { format: 4 as const, ...quota, ...reserve } : reserve;
  return {
    format: 1,
    time,
    compacted,
    digest,
    ...ofMany,
    ...kept,
    ...latest,
    ...(state.ages && { ages: state.ages }),
    ...(state.keyspace.gaps.length > 0 && { gaps: state.keyspace.gaps }),
  };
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

function storedKey({ key, value, created, revision, version, lease, exactLease }: KeyValue): StoredKey {
  return [key, value, created, revision, version, exactLease ?? lease];
}

export function keyValue([key, value, created, revision, version, lease]: StoredKey): KeyValue {
  return typeof lease === "number"
    ? { key, value, created, revision, version, lease }
    : { key, value, created, revision, version, ...leaseFields(lease) };
}

/** Reads a snapshot into a new state. Throws if the snapshot is invalid. */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  state: State,
  pause: Pause,
): Promise<void> {
  let isBegun = false;
  let revision = 0;
  /** Keys that have a lease in at least one of their versions. */
  const leased = new Set<string>();
  const add = function* (bytes: Uint8Array): Steps {
    const record = yield* decode(bytes);
    if ("format" in record) {
      begin(record, state);
      revision = record.ofMany?.revision ?? 0;
    } else if (!isBegun) throw new Error("The snapshot of a store has no head.");
    else if ("leases" in record) for (const lease of record.leases) state.leases.add(...lease);
    else if ("base" in record) yield* addBase(record.base, state);
    else yield* redo(record, state);
    for (const [key, , , , , lease] of keysOf(record)) if (lease !== 0) leased.add(key);
    isBegun = true;
  };
  for await (const bytes of frames.read(chunks)) await finishWithPauses(add(bytes), pause);
  if (!isBegun) throw new Error("The snapshot of a store is empty.");
  state.keyspace.advance(revision);
  for (const key of leased) {
    const entry = state.keyspace.get(key);
    if (entry) state.leases.move(key, 0, leaseOf(entry));
    if (state.keyspace.step.ends(1)) await pause();
  }
}

function keysOf(record: StoredRecord): readonly StoredKey[] {
  return "base" in record ? record.base : "done" in record ? record.done : [];
}

function* addBase(keys: readonly StoredKey[], { keyspace }: State): Steps {
  for (const key of keys) {
    keyspace.add(keyValue(key));
    if (keyspace.step.ends(1)) yield;
  }
}

function redo({ done, quiet }: Extract<StoredRecord, { readonly done: StoredKey[] }>, state: State): Steps {
  const changes = (function* (): Iterable<KeyValue> {
    for (const key of done) yield keyValue(key);
  })();
  return state.keyspace.redoInSteps({
    revision: quiet ?? done[0]![3],
    changes,
    isQuiet: quiet !== undefined,
  });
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
  state.ages = head.ages;
  state.keyspace.gaps = head.gaps ?? [];
  state.reserveStart = head.reserveStart;
  state.needsVersion2 = format >= 4;
  if (!ofMany) return;
  state.enableSharding();
  state.owned = new OwnedRanges(ofMany.held, ofMany.past);
  state.migration = ofMany.gift ?? undefined;
  state.reach = ofMany.reach;
  for (const piece of ofMany.taken) state.received.set(piece[0], piece);
}
