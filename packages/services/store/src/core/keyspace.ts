import { type Bytes, contains, isOneKey, type KeyRange } from "./key-range.ts";
import { withExactLease } from "./lease-id.ts";
import { RangeCounts } from "./range-counts.ts";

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

/** How much history is kept. All members must have the same limits. */
export interface HistoryLimits {
  readonly revisionsMax: number;
  readonly bytesMax: number;
}

export interface Page {
  readonly entries: readonly KeyValue[];
  /** Whether the range contains more keys than were returned. */
  readonly more: boolean;
  /** The number of keys in the whole range, if the query has asked for it. */
  readonly count?: number;
}

/** The keyspace at the time when the snapshot was taken. Later changes do not affect the snapshot. */
export interface KeyspaceSnapshot {
  readonly compacted: number;
  /** The keys at revision `compacted`, in any order. */
  readonly base: Iterable<KeyValue>;
  /** All changes after revision `compacted`. */
  readonly history: Iterable<RevisionChanges>;
}

export interface Counts {
  revision: number;
  /** The oldest revision that can be read. */
  compacted: number;
  historyBytes: number;
  /** The number of keys. */
  size: number;
  /** The size of all keys and their current values, including the overhead per key. */
  bytes: number;
  /** A checksum of the changes, to detect members whose states differ. */
  digest: number;
}

/** Stores the versions of keys, and the changes of each revision, in memory or on disk. */
export interface VersionStore {
  /** The latest version of a key. */
  get(key: Bytes): Version | undefined;
  /** The latest versions of a key and all keys after it, in order. */
  from(key: Bytes): Iterable<Version>;
  /** The number of keys in a range at a revision, without reading each key. */
  count(range: KeyRange, revision: number): number;
  /** Adds a new version. `previous` is the key's latest version so far. */
  push(change: KeyValue, previous: Version | null): Version;
  /** Discards all versions of the key, and adds this version. */
  replace(version: KeyValue): void;
  /** Records a revision, which consists of the versions added since the last call. */
  record(done: RevisionChanges): void;
  /** The number of stored revisions. */
  readonly length: number;
  readonly oldest: number | undefined;
  /** Discards the changes of the oldest revision, and the versions that this revision replaced. */
  forget(): RevisionChanges;
  /** The first stored revision after the given one. */
  after(revision: number): RevisionChanges | undefined;
  /** Whether a stored revision only migrated keys. */
  isQuiet(revision: number): boolean;
  /** All stored revisions, the latest first. */
  latest(): Iterable<RevisionChanges>;
  /** Returns the keys at revision `compacted`, and all later changes. */
  snapshot(compacted: number): Omit<KeyspaceSnapshot, "compacted">;
}

/** For how long the shard kept a key that it owned at a revision: the last revision, or Infinity. 0 if it did not own the key. */
type OwnedUntil = (key: Bytes, revision: number) => number;

/** A revision from a snapshot. */
interface Redone {
  readonly revision: number;
  readonly changes: readonly KeyValue[];
  readonly isQuiet: boolean;
}

/** An empty store has revision 1, as in etcd. */
const firstRevision = 1;

/** The approximate number of changes that one command may discard. A longer command would delay the commands after it. */
const forgottenAtOnce = 10_000;

/** The maximum number of shards. Each shard uses every 64th revision, so no two shards use the same revision. */
export const groupsMax = 64;

/**
 * Ordered keys with their history, as in etcd. The latest version of each key links to the previous versions. The changes of
 * each revision are also stored: watches read them, and compaction uses them to find the versions to discard.
 */
export class Keyspace {
  readonly #limits: HistoryLimits;
  readonly #versions: VersionStore;
  readonly #ownedUntil: OwnedUntil;
  #counts: Counts = {
    revision: firstRevision,
    compacted: firstRevision,
    historyBytes: 0,
    size: 0,
    bytes: 0,
    digest: 0,
  };
  /** With sharding, the shard uses only the revisions with this remainder modulo `groupsMax`. Undefined without sharding. */
  #turn: number | undefined;
  /** The changes of the current command. `commit` turns them into the next revision. */
  #changes: Version[] = [];
  /** The number of keys put or deleted since this node created or restored the state. */
  written = 0;
  /**
   * The changes that revision `compacted` has made, without their previous versions. etcd's watches may start at this revision.
   * Undefined after a snapshot of an earlier release. No command depends on this field, so members need not agree on it.
   */
  atCompacted: readonly KeyValue[] | undefined = [];
  readonly #rangeCounts: RangeCounts = new RangeCounts();

  /** @deprecated Use `interleaveRevisions`. */
  readonly takeTurns: Keyspace["interleaveRevisions"] = this.interleaveRevisions;
  /** @deprecated Use `addEmptyRevision`. */
  readonly pass: Keyspace["addEmptyRevision"] = this.addEmptyRevision;
  /** @deprecated Use `changesAfter`. */
  readonly doneAfter: Keyspace["changesAfter"] = this.changesAfter;
  /** @deprecated Use `firstStepTo`. */
  readonly restOnTheWayTo: Keyspace["firstStepTo"] = this.firstStepTo;

  constructor(limits: HistoryLimits, versions: VersionStore, ownedUntil: OwnedUntil = () => 0) {
    this.#limits = limits;
    this.#ownedUntil = ownedUntil;
    this.#versions = versions;
  }

  get counts(): Readonly<Counts> {
    return this.#counts;
  }

  /** Restores the counters that belong to the stored versions. */
  resume(counts: Counts): void {
    this.#counts = counts;
  }

  get revision(): number {
    return this.#counts.revision;
  }

  /** The revision of the next change. */
  get #nextRevision(): number {
    const next = this.#counts.revision + 1;
    return this.#turn === undefined
      ? next
      : next + ((this.#turn - (next % groupsMax) + groupsMax) % groupsMax);
  }

  /** From now on, uses only the revisions that belong to this shard. */
  interleaveRevisions(turn: number): void {
    this.#turn = turn;
  }

  /** Skips all revisions up to the given one. */
  advance(revision: number): void {
    this.#counts.revision = Math.max(this.#counts.revision, revision);
  }

  /** Adds a revision without changes, and returns its number. */
  addEmptyRevision(): number {
    this.#counts.revision = this.#nextRevision;
    return this.#counts.revision;
  }

  get compacted(): number {
    return this.#counts.compacted;
  }

  get size(): number {
    return this.#counts.size;
  }

  get bytes(): number {
    return this.#counts.bytes;
  }

  get digest(): number {
    return this.#counts.digest;
  }

  /** The key's entry at a revision. By default, includes the changes of the current command. */
  get(key: Bytes, revision: number = Number.POSITIVE_INFINITY): KeyValue | undefined {
    return this.#at(this.#versions.get(key), revision);
  }

  #at(newest: Version | undefined, revision: number): KeyValue | undefined {
    let version: Version | null | undefined = newest;
    let next: Version | undefined;
    while (version && version.revision > revision) {
      next = version;
      version = version.previous;
    }
    if (!version || version.version === 0) return undefined;
    return next && this.#endsEarlierCopy(next, revision) ? undefined : version;
  }

  /**
   * A shard deletes its copies of migrated keys at its own next revision, which may be later than the revision at which the range
   * has returned. If such a deletion comes before the range leaves again, the copy is from before the return.
   */
  #endsEarlierCopy(next: Version, readAt: number): boolean {
    if (this.#turn === undefined || next.version > 0 || next.revision > this.revision) return false;
    return this.#versions.isQuiet(next.revision) && next.revision <= this.#ownedUntil(next.key, readAt);
  }

  *in(range: KeyRange, revision: number = Number.POSITIVE_INFINITY): Iterable<KeyValue> {
    if (isOneKey(range)) {
      const only = this.get(range.from, revision);
      if (only) yield only;
      return;
    }
    for (const version of this.#versions.from(range.from)) {
      if (!contains(range, version.key)) return;
      const found = this.#at(version, revision);
      if (found) yield found;
    }
  }

  page(range: KeyRange, limit: number, revision?: number, bytesMax: number = Number.POSITIVE_INFINITY): Page {
    const entries: KeyValue[] = [];
    let bytes = 0;
    for (const found of this.in(range, revision)) {
      if (entries.length === limit || bytes >= bytesMax) return { entries, more: true };
      entries.push(plain(found));
      bytes += sizeOf(found);
    }
    return { entries, more: false };
  }

  /** Like `page`, but also counts the keys of the whole range. The revision must be committed. */
  countedPage(range: KeyRange, limit: number, revision: number): Page {
    const { entries, more } = this.page(range, limit, revision);
    if (!more) return { entries, more, count: entries.length };
    const count = this.#rangeCounts.take(range, revision) ?? this.#versions.count(range, revision);
    const last = entries.at(-1);
    if (last) this.#rangeCounts.remember({ from: `${last.key}\0`, to: range.to }, revision, count - limit);
    return { entries, more, count };
  }

  /** Sets a key, and returns its previous entry. */
  put(key: Bytes, value: Bytes, lease: number, exactLease?: bigint): KeyValue | undefined {
    const previous = this.#versions.get(key) ?? null;
    const before = previous && previous.version > 0 ? previous : undefined;
    const revision = this.#nextRevision;
    const { created = revision, version = 0 } = before ?? {};
    const change = { key, value, created, revision, version: version + 1, lease };
    this.#change(withExactLease(change, exactLease), previous);
    return before;
  }

  /** Returns the deleted entry; undefined if the key did not exist. */
  delete(key: Bytes): KeyValue | undefined {
    const before = this.get(key);
    if (before)
      this.#change({ key, value: "", created: 0, revision: this.#nextRevision, version: 0, lease: 0 });
    return before;
  }

  /** Adds a key that has migrated from another shard. The key keeps its revision numbers. */
  adopt(key: KeyValue): void {
    this.#change(key);
  }

  #change(change: KeyValue, previous: Version | null = this.#versions.get(change.key) ?? null): void {
    const { key, value, revision, version } = change;
    this.#changes.push(this.#versions.push(change, previous));
    this.#counts.historyBytes += sizeOf(change);
    const isGone = !previous || previous.version === 0;
    this.#counts.size += (version > 0 ? 1 : 0) - (isGone ? 0 : 1);
    this.#counts.bytes += (version > 0 ? sizeOf(change) : 0) - (isGone ? 0 : sizeOf(previous));
    this.#counts.digest = mix(mix(mix(this.#counts.digest, revision), key), value);
  }

  /** Combines all changes since the last call into one revision, if there are any. */
  commit(isQuiet: boolean = false): void {
    if (this.#changes.length === 0) return;
    if (!isQuiet) this.written += this.#changes.length;
    this.#record(this.#nextRevision, isQuiet);
    const { revisionsMax, bytesMax } = this.#limits;
    while (this.#versions.length > revisionsMax || this.#counts.historyBytes > bytesMax) this.#forgetOne();
  }

  #record(revision: number, isQuiet: boolean): void {
    this.#versions.record({ revision, changes: this.#changes, isQuiet });
    this.#changes = [];
    this.#counts.revision = revision;
  }

  /** The changes of the next revision after `revision`, if any. The caller must check that they have not been compacted. */
  changesAfter(revision: number): RevisionChanges | undefined {
    return this.#versions.after(revision);
  }

  /** The keys of the latest changes, the newest first. A key may occur several times. */
  lastChanged(count: number): Bytes[] {
    const keys: Bytes[] = [];
    for (const { isQuiet, changes } of this.#versions.latest()) {
      if (!isQuiet) for (const { key } of changes) keys.push(key);
      if (keys.length >= count) break;
    }
    return keys.slice(0, count);
  }

  /** The revision for a first, smaller step if compacting up to `revision` would take too long in one command. */
  firstStepTo(revision: number): number | undefined {
    let count = 0;
    for (let done = this.changesAfter(this.#counts.compacted); done && done.revision < revision; ) {
      count += done.changes.length;
      if (count >= forgottenAtOnce) return done.revision;
      done = this.changesAfter(done.revision);
    }
    return undefined;
  }

  /** Discards versions that are only needed for reads at earlier revisions. */
  compact(revision: number): void {
    while ((this.#versions.oldest ?? Number.POSITIVE_INFINITY) <= revision) this.#forgetOne();
    if (revision <= this.#counts.compacted) return;
    this.#counts.compacted = revision;
    this.atCompacted = [];
  }

  /** Adds an entry from another store. There must be no history. */
  load(entry: KeyValue): void {
    const isNew = this.get(entry.key)?.revision !== entry.revision;
    this.add(entry);
    this.#rangeCounts.clear();
    this.#counts.digest = mix(mix(mix(this.#counts.digest, entry.revision), entry.key), entry.value);
    if (isNew && entry.revision === this.#counts.compacted)
      this.atCompacted = this.atCompacted?.concat(entry);
  }

  #forgetOne(): void {
    const { revision, changes } = this.#versions.forget();
    for (const version of changes) this.#counts.historyBytes -= sizeOf(version);
    this.#counts.compacted = revision;
    this.atCompacted = changes;
  }

  snapshot(): KeyspaceSnapshot {
    const { compacted } = this.#counts;
    return { compacted, ...this.#versions.snapshot(compacted) };
  }

  /** Starts restoring an empty keyspace. Then `add` restores the keys at revision `compacted`, and `redo` later revisions. */
  begin(compacted: number, digest: number): void {
    Object.assign(this.#counts, { revision: compacted, compacted, digest });
    this.atCompacted = compacted <= firstRevision ? [] : undefined;
  }

  add(base: KeyValue): void {
    // A key that has left the shard and returned occurs twice in the snapshot.
    const before = this.#versions.get(base.key);
    this.#versions.replace(base);
    this.#counts.size += before ? 0 : 1;
    this.#counts.bytes += sizeOf(base) - (before ? sizeOf(before) : 0);
  }

  redo({ revision, changes, isQuiet }: Redone): void {
    const { digest } = this.#counts;
    for (const change of changes) this.#change(change);
    this.#counts.digest = digest;
    this.#record(revision, isQuiet);
  }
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

const mixedMax = 64;

/** FNV-1a of a number, or of a string's length and first characters. This is enough to detect members whose states differ. */
function mix(digest: number, what: number | string): number {
  if (typeof what === "number") return Math.imul(digest ^ what, 16_777_619);
  let mixed = Math.imul(digest ^ what.length, 16_777_619);
  for (let i = 0; i < what.length && i < mixedMax; i++)
    mixed = Math.imul(mixed ^ what.charCodeAt(i), 16_777_619);
  return mixed;
}
