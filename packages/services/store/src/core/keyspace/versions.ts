import type { Bytes, KeyRange } from "../key-range.ts";
import { withExactLease } from "../lease-id.ts";

/** A key and its value at some revision. These field names are part of the formats of snapshots, the log and messages. */
export interface KeyValue {
  readonly key: Bytes;
  readonly value: Bytes;
  /** The revision that created the key, and the revision that set this value. */
  readonly created: number;
  readonly revision: number;
  /** The number of puts since the key was created; 0 if this revision deleted the key. */
  readonly version: number;
  /** The lease that the key is attached to; 0: none. */
  readonly lease: number;
  /** The id of the lease, if it is not a safe integer. `lease` is then rounded. */
  readonly exactLease?: bigint;
}

export interface Version extends KeyValue {
  /** The previous version; null if there is none, or if it has been compacted. */
  previous: Version | null;
}

export interface RevisionChanges {
  readonly revision: number;
  readonly changes: readonly Version[];
  /** Whether this revision only migrated keys between shards. Watches do not report such revisions. */
  readonly isQuiet: boolean;
}

/** A version in a `VersionStore`. */
export interface PlacedVersion extends Version {
  /** Orders the changes of one revision. */
  readonly place: number;
  previous: PlacedVersion | null;
}

/** Consecutive changes of a revision. A store on disk reads a large revision in several pieces. */
export interface Piece extends RevisionChanges {
  /** The offset of the revision's next change; undefined in the last piece. */
  readonly rest?: number;
}

/** The keyspace at the time when the snapshot was taken. Later changes do not affect the snapshot. */
export interface KeyspaceSnapshot {
  readonly compacted: number;
  /** The keys at revision `compacted`, in any order. */
  readonly base: Iterable<KeyValue>;
  /** All changes after revision `compacted`. */
  readonly history: Iterable<RevisionChanges>;
}

/** A snapshot whose large revisions come in pieces. */
export interface PiecewiseSnapshot extends Omit<KeyspaceSnapshot, "history"> {
  readonly pieces: Iterable<Piece>;
}

/** A revision that has left the history. */
export interface Forgotten {
  /** The `sizeOf` each change. The caller must read all of them, because the store may do its work meanwhile. */
  readonly sizes: Iterable<number>;
  /** Reads the changes. That is possible until the next `forget` or `replace`. */
  readonly changes: () => readonly KeyValue[];
}

/** Stores the versions of keys, and the changes of each revision, in memory or on disk. */
export interface VersionStore {
  /** The latest version of a key. */
  get(key: Bytes): PlacedVersion | undefined;
  /** The latest versions of the keys in a range, in order. May omit keys that were deleted up to `revision`. */
  in(range: KeyRange, revision: number): Iterable<PlacedVersion>;
  /** The keys in a range whose latest version is not a deletion, without reading their values. */
  keysIn(range: KeyRange): Iterable<Bytes>;
  /** The number of keys in a range at a revision, without reading each key. */
  count(range: KeyRange, revision: number): number;
  /** Adds a new version. `previous` is the key's latest version so far. */
  push(change: KeyValue, previous: PlacedVersion | null): void;
  /** Discards all versions of the key, and adds this version. */
  replace(version: KeyValue): void;
  /** Records a revision, which consists of the versions added since the last call. */
  record(revision: number, isQuiet: boolean): void;
  /** The number of stored revisions. */
  readonly length: number;
  readonly oldest: number | undefined;
  /** Discards the oldest revision, and the versions that its changes have replaced. */
  forget(): Forgotten;
  /** The changes of the first stored revision after the given one, from an offset on. */
  after(revision: number, offset: number): Piece | undefined;
  /** The first stored revision after the given one, and the number of its changes. */
  sizeAfter(revision: number): { readonly revision: number; readonly size: number } | undefined;
  /** Whether a stored revision only migrated keys. */
  isQuiet(revision: number): boolean;
  /** All stored revisions, the latest first. */
  latest(): Iterable<{ readonly changes: Iterable<KeyValue>; readonly isQuiet: boolean }>;
  /** Returns the keys at revision `compacted`, and all later changes. */
  snapshot(compacted: number): PiecewiseSnapshot;
}

/** Whether a key with this latest version existed at a revision. */
export function existedAt(newest: Version, revision: number): boolean {
  let version: Version | null = newest;
  while (version && version.revision > revision) version = version.previous;
  return version !== null && version.version > 0;
}

/** Copies a version with only the version directly before it. Compaction does not affect the copy. */
export function detached(version: Version): Version {
  const { previous } = version;
  return linked(version, previous && linked(previous, null));
}

/** Copies an entry, with this previous version. */
export function linked(entry: KeyValue, previous: Version | null): Version {
  const { key, value, created, revision, version, lease, exactLease } = entry;
  return withExactLease({ key, value, created, revision, version, lease, previous }, exactLease);
}

/** Copies an entry without its previous versions, which must not be referenced outside the keyspace. */
export function plain({ key, value, created, revision, version, lease, exactLease }: KeyValue): KeyValue {
  return withExactLease({ key, value, created, revision, version, lease }, exactLease);
}

/** The approximate overhead of a version, in addition to the size of its key and value. */
const versionBytes = 150;

export function sizeOf({ key, value }: { readonly key: Bytes; readonly value: Bytes }): number {
  return key.length + value.length + versionBytes;
}
