import { type Bytes, isOneKey, type KeyRange } from "../key-range.ts";
import { withExactLease } from "../lease-id.ts";
import { finish, StepCounter, type Steps, workOf, workOfSize } from "../steps.ts";
import { type Gap, withGap } from "./lost-revisions.ts";
import { RangeCounts } from "./range-counts.ts";
import {
  detached,
  type Forgotten,
  type KeyspaceSnapshot,
  type KeyValue,
  type Piece,
  type PiecewiseSnapshot,
  type PlacedVersion,
  plain,
  type RevisionChanges,
  sizeOf,
  type Version,
  type VersionStore,
} from "./versions.ts";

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

/** For how long the shard kept a key that it owned at a revision: the last revision, or Infinity. 0 if it did not own the key. */
type OwnedUntil = (key: Bytes, revision: number) => number;

/** A revision from a snapshot. */
interface Redone {
  readonly revision: number;
  readonly changes: Iterable<KeyValue>;
  readonly isQuiet: boolean;
}

/** An empty store has revision 1, as in etcd. */
const firstRevision = 1;

/** The approximate number of changes that one command may discard. A longer command would delay the commands after it. */
const forgottenAtOnce = 10_000;

/** `fewChanges` gives up after this much work. */
const fewWorkMax = 256;

/** `skipLost` looks for the last put among this many changes. */
const lastChangesMax = 100_000;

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
  /** The number of changes that `commit` will turn into the next revision. */
  #uncommitted = 0;
  /** Tells long commands when to yield. */
  readonly step: StepCounter;
  /** Called with each key that a command changes, before the change is committed. */
  onWrite: ((key: Bytes) => void) | undefined;
  /** The number of keys put or deleted since this node created or restored the state. */
  written = 0;
  /** The revisions that restores and recoveries have skipped, oldest first. */
  gaps: readonly Gap[] = [];
  #atCompacted: readonly KeyValue[] | Forgotten["changes"] | undefined = [];
  readonly #rangeCounts: RangeCounts = new RangeCounts();

  constructor(
    limits: HistoryLimits,
    versions: VersionStore,
    ownedUntil: OwnedUntil = () => 0,
    step: StepCounter = new StepCounter(),
  ) {
    this.step = step;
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

  /** Whether a command that is applied in steps has made changes that readers do not see yet. */
  get hasUncommitted(): boolean {
    return this.#uncommitted > 0;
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

  /** After a restore or a recovery: skips all revisions up to the given one, and remembers that lost writes may have had them. */
  skipLost(until: number): void {
    if (until > this.restoredAt) this.gaps = withGap(this.gaps, [this.#lastPut(), until], this.compacted);
    this.advance(until);
  }

  /**
   * A revision that is certainly from before the loss. No client has written since, but expired leases and migrations may have
   * used the next revisions again.
   */
  #lastPut(): number {
    let looked = 0;
    for (const { isQuiet, changes } of this.#versions.latest())
      for (const { version, revision } of isQuiet ? [] : changes) {
        if (version > 0) return revision;
        if (++looked >= lastChangesMax) return this.compacted;
      }
    return this.compacted;
  }

  /** The revision at which the keyspace has continued after its latest restore or recovery; 0 if there was none. */
  get restoredAt(): number {
    return this.gaps.at(-1)?.[1] ?? 0;
  }

  /** The next revision that can be read, if this one was compacted or lost. */
  readableAfter(revision: number): number | undefined {
    let next = Math.max(revision, this.compacted);
    for (const [after, until] of this.gaps) if (after < next && next < until) next = until;
    return next > revision ? next : undefined;
  }

  /** Adds a revision without changes, and returns its number. */
  addEmptyRevision(): number {
    this.#counts.revision = this.#nextRevision;
    return this.#counts.revision;
  }

  get compacted(): number {
    return this.#counts.compacted;
  }

  /**
   * The changes that revision `compacted` has made, without their previous versions. etcd's watches may start at this revision.
   * Undefined after a snapshot without them. No command depends on them, so members need not agree. May read the disk.
   */
  get atCompacted(): readonly KeyValue[] | undefined {
    if (typeof this.#atCompacted === "function") this.#atCompacted = this.#atCompacted();
    return this.#atCompacted;
  }

  set atCompacted(changes: readonly KeyValue[] | undefined) {
    this.#atCompacted = changes;
  }

  get size(): number {
    return this.#counts.size;
  }

  get bytes(): number {
    return this.#counts.bytes;
  }

  get historyBytes(): number {
    return this.#counts.historyBytes;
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
    for (const version of this.#versions.in(range, revision)) {
      const found = this.#at(version, revision);
      if (found) yield found;
    }
  }

  /** The keys in a range, including the changes of the current command. Faster than `in`. */
  keysIn(range: KeyRange): Iterable<Bytes> {
    if (isOneKey(range)) return this.get(range.from) ? [range.from] : [];
    return this.#versions.keysIn(range);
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
    const before = this.#versions.get(key);
    if (!before || before.version === 0) return undefined;
    this.#change({ key, value: "", created: 0, revision: this.#nextRevision, version: 0, lease: 0 }, before);
    return before;
  }

  /** Adds a key that has migrated from another shard. The key keeps its revision numbers. */
  adopt(key: KeyValue): void {
    this.#change(key);
  }

  #change(change: KeyValue, previous: PlacedVersion | null = this.#versions.get(change.key) ?? null): void {
    const { key, value, revision, version } = change;
    this.#versions.push(change, previous);
    this.#uncommitted++;
    this.onWrite?.(key);
    this.#counts.historyBytes += sizeOf(change);
    const isGone = !previous || previous.version === 0;
    this.#counts.size += (version > 0 ? 1 : 0) - (isGone ? 0 : 1);
    this.#counts.bytes += (version > 0 ? sizeOf(change) : 0) - (isGone ? 0 : sizeOf(previous));
    this.#counts.digest = mix(mix(mix(this.#counts.digest, revision), key), value);
  }

  /** Combines all changes since the last call into one revision, if there are any. */
  commit(isQuiet: boolean = false): void {
    finish(this.commitInSteps(isQuiet));
  }

  /** Readers see the new revision before the first yield. The steps discard old history. */
  *commitInSteps(isQuiet: boolean = false): Steps {
    if (this.#uncommitted === 0) return;
    if (!isQuiet) this.written += this.#uncommitted;
    this.#record(this.#nextRevision, isQuiet);
    const { revisionsMax, bytesMax } = this.#limits;
    while (this.#versions.length > revisionsMax || this.#counts.historyBytes > bytesMax)
      yield* this.#forgetOne();
  }

  #record(revision: number, isQuiet: boolean): void {
    this.#versions.record(revision, isQuiet);
    this.#uncommitted = 0;
    this.#counts.revision = revision;
  }

  /** The changes of the next revision after `revision`, if any. The caller must check that they have not been compacted. */
  changesAfter(revision: number): RevisionChanges | undefined {
    const first = this.pieceAfter(revision, 0);
    if (first?.rest === undefined) return first;
    const pieces = [first];
    for (let last = first; last.rest !== undefined; pieces.push(last))
      last = this.pieceAfter(revision, last.rest)!;
    return joinPieces(pieces);
  }

  /** Like `changesAfter`, but returns only as many changes from `offset` on as can be read quickly. */
  pieceAfter(revision: number, offset: number): Piece | undefined {
    return this.#versions.after(revision, offset);
  }

  /** The next revision after `revision`, and the number of its changes. */
  sizeAfter(revision: number): ReturnType<VersionStore["sizeAfter"]> {
    return this.#versions.sizeAfter(revision);
  }

  /**
   * All changes of a range after a revision, found through the range's keys and not through the history of all keys. Undefined
   * if the range has too many keys or changes, and in a shard, whose keys may have older revisions than their previous versions.
   */
  fewChanges(range: KeyRange, after: number): RevisionChanges[] | undefined {
    if (this.#turn !== undefined) return undefined;
    const found: PlacedVersion[] = [];
    let work = 0;
    for (const newest of this.#versions.in(range, after))
      for (let version: PlacedVersion | null = newest; version; version = version.previous) {
        work += workOf(version);
        if (work > fewWorkMax) return undefined;
        if (version.revision <= after) break;
        if (version.revision <= this.revision) found.push(version);
      }
    found.sort((a, b) => a.revision - b.revision || a.place - b.place);
    const groups = Map.groupBy(found.map(detached), ({ revision }) => revision);
    return Array.from(groups, ([revision, changes]) => ({ revision, changes, isQuiet: false }));
  }

  /** The keys of the latest changes, the newest first. A key may occur several times. */
  lastChanged(count: number): Bytes[] {
    const keys: Bytes[] = [];
    for (const { isQuiet, changes } of this.#versions.latest())
      for (const { key } of isQuiet ? [] : changes) {
        if (keys.length >= count) return keys;
        keys.push(key);
      }
    return keys;
  }

  /** The revision for a first, smaller step if compacting up to `revision` would take too long in one command. */
  firstStepTo(revision: number): number | undefined {
    let count = 0;
    for (let done = this.sizeAfter(this.#counts.compacted); done && done.revision < revision;) {
      count += done.size;
      if (count >= forgottenAtOnce) return done.revision;
      done = this.sizeAfter(done.revision);
    }
    return undefined;
  }

  /** Discards versions that are only needed for reads at earlier revisions. */
  compact(revision: number): void {
    finish(this.compactInSteps(revision));
  }

  *compactInSteps(revision: number): Steps {
    while ((this.#versions.oldest ?? Number.POSITIVE_INFINITY) <= revision) yield* this.#forgetOne();
    if (revision <= this.#counts.compacted) return;
    this.#counts.compacted = revision;
    this.atCompacted = [];
  }

  /** Adds an entry from another store. There must be no history. */
  load(entry: KeyValue): void {
    const isNew = this.get(entry.key)?.revision !== entry.revision;
    // `add` may remove one of these versions.
    const { atCompacted } = this;
    this.add(entry);
    this.onWrite?.(entry.key);
    this.#rangeCounts.clear();
    this.#counts.digest = mix(mix(mix(this.#counts.digest, entry.revision), entry.key), entry.value);
    if (isNew && entry.revision === this.#counts.compacted) this.atCompacted = atCompacted?.concat(entry);
  }

  *#forgetOne(): Steps {
    this.#counts.compacted = this.#versions.oldest!;
    this.atCompacted = undefined;
    const { sizes, changes } = this.#versions.forget();
    for (const size of sizes) {
      this.#counts.historyBytes -= size;
      if (this.step.ends(workOfSize(size))) yield;
    }
    this.#atCompacted = changes;
  }

  snapshot(): KeyspaceSnapshot {
    const { compacted, base, pieces } = this.piecewiseSnapshot();
    const history = function* (): Iterable<RevisionChanges> {
      const begun: Piece[] = [];
      for (const piece of pieces) {
        begun.push(piece);
        if (piece.rest === undefined) yield joinPieces(begun.splice(0));
      }
    };
    return { compacted, base, history: history() };
  }

  piecewiseSnapshot(): PiecewiseSnapshot {
    return this.#versions.snapshot(this.#counts.compacted);
  }

  /** Starts restoring an empty keyspace. Then `add` restores the keys at revision `compacted`, and `redo` later revisions. */
  begin(compacted: number, digest: number): void {
    Object.assign(this.#counts, { revision: compacted, compacted, digest });
    this.atCompacted = compacted <= firstRevision ? [] : undefined;
  }

  add(base: KeyValue): void {
    // A key that has left the shard and returned occurs twice in the snapshot.
    const before = this.get(base.key);
    this.#versions.replace(base);
    this.#counts.size += before ? 0 : 1;
    this.#counts.bytes += sizeOf(base) - (before ? sizeOf(before) : 0);
  }

  redo(done: Redone): void {
    finish(this.redoInSteps(done));
  }

  *redoInSteps({ revision, changes, isQuiet }: Redone): Steps {
    const { digest } = this.#counts;
    for (const change of changes) {
      this.#change(change);
      if (this.step.ends(workOf(change))) yield;
    }
    this.#counts.digest = digest;
    this.#record(revision, isQuiet);
  }
}

function joinPieces(pieces: readonly Piece[]): RevisionChanges {
  const { revision, isQuiet } = pieces[0]!;
  return pieces.length === 1
    ? pieces[0]!
    : { revision, changes: pieces.flatMap(({ changes }) => changes), isQuiet };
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
