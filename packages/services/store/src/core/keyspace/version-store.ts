import { firstWhere } from "@coterie/state-machine";
import { type Bytes, contains, isOneKey, type KeyRange } from "../key-range.ts";
import { withExactLease } from "../lease-id.ts";
import { Tree } from "../tree.ts";
import {
  existedAt,
  type Forgotten,
  type KeyValue,
  type Piece,
  type PiecewiseSnapshot,
  type PlacedVersion,
  type RevisionChanges,
  sizeOf,
  type Version,
  type VersionStore,
} from "./versions.ts";

type Keys = Tree<Bytes, undefined>;

/** The number of maps in a `KeyMap`. */
const parts = 64;
/** A read at an earlier revision looks for deleted keys in the history if the history has at most this many later changes. */
const laterChangesMax = 2_000;

/** A map that consists of many small maps, because a large `Map` blocks the process for a long time when it grows. */
class KeyMap<Value> {
  readonly #parts: readonly Map<Bytes, Value>[] = Array.from({ length: parts }, () => new Map());

  /** Selects a part by the key's last characters, because consecutive keys mostly differ there. */
  #partOf(key: Bytes): Map<Bytes, Value> {
    const last = key.length - 1;
    return this.#parts[(key.charCodeAt(last) * 8 + key.charCodeAt(last - 1)) % parts || 0]!;
  }

  get(key: Bytes): Value | undefined {
    return this.#partOf(key).get(key);
  }

  set(key: Bytes, value: Value): void {
    this.#partOf(key).set(key, value);
  }

  delete(key: Bytes): void {
    this.#partOf(key).delete(key);
  }
}

/**
 * Keeps the latest version of each key in a map. Each version links to the previous one. Two trees keep the existing and the
 * deleted keys in order. Most writes put an existing key, which needs only a hash lookup.
 */
export class MemoryVersionStore implements VersionStore {
  readonly #newest: KeyMap<PlacedVersion> = new KeyMap();
  readonly #existing: Keys = new Tree(undefined, compare);
  /** The keys whose latest version is a deletion that is still in the history. */
  readonly #deleted: Keys = new Tree(undefined, compare);
  #lastDeletion = 0;
  #uncommitted: Version[] = [];
  #history: RevisionChanges[] = [];
  /** The number of discarded revisions at the start of `#history`. Removing them one by one would be slow. */
  #forgotten = 0;
  /** For each snapshot that is still being read, the versions that were replaced since the snapshot was taken. */
  readonly #replaced: Set<WeakRef<Map<Bytes, Version>>> = new Set();

  get(key: Bytes): PlacedVersion | undefined {
    return this.#newest.get(key);
  }

  *in(range: KeyRange, revision: number): Iterable<PlacedVersion> {
    const keys = isOneKey(range)
      ? [range.from]
      : merged(this.keysIn(range), this.#deletedAfter(revision, range));
    for (const key of keys) {
      const version = this.#newest.get(key);
      if (version) yield version;
    }
  }

  keysIn(range: KeyRange): Iterable<Bytes> {
    return keysIn(this.#existing, range);
  }

  /** The deleted keys in a range, in order: at least those that were deleted after a revision. */
  #deletedAfter(revision: number, range: KeyRange): Iterable<Bytes> {
    if (revision >= this.#lastDeletion) return [];
    const later = this.#changesAfter(revision, laterChangesMax);
    if (!later) return keysIn(this.#deleted, range);
    return later
      .filter(
        (change) => change.version === 0 && contains(range, change.key) && this.get(change.key) === change,
      )
      .map(({ key }) => key)
      .sort();
  }

  /** The changes after a revision, in any order; undefined if there are more than `limit`. */
  #changesAfter(revision: number, limit: number): Version[] | undefined {
    if (this.#uncommitted.length > limit) return undefined;
    const found = [...this.#uncommitted];
    for (const later of this.latest()) {
      if (later.revision <= revision) break;
      if (found.length + later.changes.length > limit) return undefined;
      for (const change of later.changes) found.push(change);
    }
    return found;
  }

  /** Counts the current keys in the tree, and undoes the later changes. Looks up each key only if that is less work. */
  count(range: KeyRange, revision: number): number {
    let count = countIn(this.#existing, range);
    const later = this.#changesAfter(revision, count + laterChangesMax);
    if (!later) {
      count = 0;
      for (const version of this.in(range, revision)) if (existedAt(version, revision)) count++;
    }
    for (const { key, version, previous } of later ?? [])
      if (contains(range, key)) count += (previous && previous.version > 0 ? 1 : 0) - (version > 0 ? 1 : 0);
    return count;
  }

  push(change: KeyValue, previous: PlacedVersion | null): void {
    const { value, created, revision, version, lease, exactLease } = change;
    const key = previous?.key ?? change.key;
    const place = this.#uncommitted.length;
    const made = withExactLease(
      { key, value, created, revision, version, lease, previous, place },
      exactLease,
    );
    if (previous && this.#replaced.size > 0) this.#keepForSnapshots(previous);
    if (version === 0) {
      this.#existing.delete(key);
      this.#deleted.set(key, undefined);
      this.#lastDeletion = revision;
    } else if (!previous || previous.version === 0) {
      this.#existing.set(key, undefined);
      if (previous) this.#deleted.delete(key);
    }
    this.#newest.set(key, made);
    this.#uncommitted.push(made);
  }

  #keepForSnapshots(version: Version): void {
    for (const snapshot of this.#replaced) {
      const replaced = snapshot.deref();
      if (replaced === undefined) this.#replaced.delete(snapshot);
      else if (!replaced.has(version.key)) replaced.set(version.key, version);
    }
  }

  replace(version: KeyValue): void {
    const before = this.#replaced.size > 0 && this.#newest.get(version.key);
    if (before) this.#keepForSnapshots(before);
    this.#existing.set(version.key, undefined);
    this.#deleted.delete(version.key);
    this.#newest.set(version.key, { ...version, previous: null, place: 0 });
  }

  record(revision: number, isQuiet: boolean): void {
    this.#history.push({ revision, changes: this.#uncommitted, isQuiet });
    this.#uncommitted = [];
  }

  get length(): number {
    return this.#history.length - this.#forgotten;
  }

  get oldest(): number | undefined {
    return this.#history[this.#forgotten]?.revision;
  }

  forget(): Forgotten {
    const { changes } = this.#history[this.#forgotten]!;
    this.#history[this.#forgotten++] = forgotten;
    if (this.#forgotten * 2 >= this.#history.length) {
      this.#history = this.#history.slice(this.#forgotten);
      this.#forgotten = 0;
    }
    return { sizes: this.#unlink(changes), changes: () => changes };
  }

  *#unlink(changes: readonly Version[]): Iterable<number> {
    for (const version of changes) {
      version.previous = null;
      if (version.version === 0 && this.#newest.get(version.key) === version) {
        this.#newest.delete(version.key);
        this.#deleted.delete(version.key);
      }
      yield sizeOf(version);
    }
  }

  after(revision: number, offset: number): Piece | undefined {
    const done = this.#after(revision);
    return done && offset > 0 ? { ...done, changes: done.changes.slice(offset) } : done;
  }

  sizeAfter(revision: number): { readonly revision: number; readonly size: number } | undefined {
    const done = this.#after(revision);
    return done && { revision: done.revision, size: done.changes.length };
  }

  #after(revision: number): RevisionChanges | undefined {
    const history = this.#history;
    // If no revision number was skipped, the index can be calculated.
    const guess = history[this.#forgotten + revision + 1 - (this.oldest ?? 0)];
    if (guess?.revision === revision + 1) return guess;
    return history[firstWhere(this.#forgotten, history.length, (at) => history[at]!.revision > revision)];
  }

  isQuiet(revision: number): boolean {
    return this.#after(revision - 1)!.isQuiet;
  }

  *latest(): Iterable<RevisionChanges> {
    for (let i = this.#history.length - 1; i >= this.#forgotten; i--) yield this.#history[i]!;
  }

  snapshot(compacted: number): PiecewiseSnapshot {
    const history = this.#history.slice(this.#forgotten);
    const later = [...history, { changes: this.#uncommitted, isQuiet: true }];
    // Keys from other shards keep their old revisions, but belong to the history.
    const adopted = new Set(later.filter(({ isQuiet }) => isQuiet).flatMap(({ changes }) => changes));
    const isIn = (one: Version): boolean => one.revision <= compacted && one.version > 0 && !adopted.has(one);
    // Versions that were replaced after `compacted`. Newer versions link to them only until the history is discarded.
    const changed: Version[] = [];
    for (const { changes } of later)
      for (const { previous } of changes) if (previous && isIn(previous)) changed.push(previous);
    const replaced = new Map<Bytes, Version>();
    const reader = new WeakRef(replaced);
    this.#replaced.add(reader);
    const [order, newest, readers] = [this.#existing.clone(), this.#newest, this.#replaced];
    const base = function* (): Iterable<KeyValue> {
      yield* changed;
      for (const key of order.keys()) {
        const version = replaced.get(key) ?? newest.get(key);
        if (version && isIn(version)) yield version;
      }
      readers.delete(reader);
    };
    return { compacted, base: base(), pieces: history };
  }
}

const forgotten: RevisionChanges = { revision: 0, changes: [], isQuiet: true };

function* keysIn(keys: Keys, range: KeyRange): Iterable<Bytes> {
  for (const key of keys.keys(range.from)) {
    if (!contains(range, key)) return;
    yield key;
  }
}

/** Merges two sorted lists. */
function* merged(many: Iterable<Bytes>, few: Iterable<Bytes>): Iterable<Bytes> {
  const others = few[Symbol.iterator]();
  let other = others.next();
  for (const key of many) {
    for (; !other.done && other.value < key; other = others.next()) yield other.value;
    yield key;
  }
  for (; !other.done; other = others.next()) yield other.value;
}

function countIn(keys: Keys, { from, to }: KeyRange): number {
  const end = to ?? keys.maxKey();
  return end === undefined || end < from ? 0 : keys.forRange(from, end, to === null);
}

function compare(a: Bytes, b: Bytes): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
