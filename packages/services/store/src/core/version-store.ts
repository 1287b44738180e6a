import { firstWhere } from "@coterie/state-machine";
import { type Bytes, contains, type KeyRange } from "./key-range.ts";
import type { KeyspaceSnapshot, KeyValue, RevisionChanges, Version, VersionStore } from "./keyspace.ts";
import { withExactLease } from "./lease-id.ts";
import { Tree } from "./tree.ts";

type Keys = Tree<Bytes, undefined>;

/** The number of maps in a `KeyMap`. */
const parts = 64;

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
 * Keeps the latest version of each key in a map. Each version links to the previous one. A tree keeps the keys in order. Most
 * writes put an existing key, which needs only a hash lookup.
 */
export class MemoryVersionStore implements VersionStore {
  readonly #newest: KeyMap<Version> = new KeyMap();
  readonly #order: Keys = new Tree(undefined, compare);
  /** The keys in `#order` whose latest version is a deletion. */
  readonly #deleted: Keys = new Tree(undefined, compare);
  #history: RevisionChanges[] = [];
  /** The number of discarded revisions at the start of `#history`. Removing them one by one would be slow. */
  #forgotten = 0;
  /** For each snapshot that is still being read, the versions that were replaced since the snapshot was taken. */
  readonly #replaced: Set<WeakRef<Map<Bytes, Version>>> = new Set();

  get(key: Bytes): Version | undefined {
    return this.#newest.get(key);
  }

  *from(key: Bytes): Iterable<Version> {
    for (const next of this.#order.keys(key)) yield this.#newest.get(next)!;
  }

  /** Counts the current keys in the trees, which is much faster than looking up each key. Then undoes the later changes. */
  count(range: KeyRange, revision: number): number {
    let count = countIn(this.#order, range) - countIn(this.#deleted, range);
    for (const later of this.latest()) {
      if (later.revision <= revision) break;
      for (const { key, version, previous } of later.changes)
        if (contains(range, key)) count += (previous && previous.version > 0 ? 1 : 0) - (version > 0 ? 1 : 0);
    }
    return count;
  }

  push(change: KeyValue, previous: Version | null): Version {
    const { key, value, created, revision, version, lease, exactLease } = change;
    const copy = { key: previous?.key ?? key, value, created, revision, version, lease, previous };
    const made: Version = withExactLease(copy, exactLease);
    if (previous === null) this.#order.set(key, undefined);
    else if (this.#replaced.size > 0) this.#keepForSnapshots(previous);
    if (version === 0) this.#deleted.set(made.key, undefined);
    else if (previous?.version === 0) this.#deleted.delete(key);
    this.#newest.set(made.key, made);
    return made;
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
    this.#order.set(version.key, undefined);
    this.#deleted.delete(version.key);
    this.#newest.set(version.key, { ...version, previous: null });
  }

  record(done: RevisionChanges): void {
    this.#history.push(done);
  }

  get length(): number {
    return this.#history.length - this.#forgotten;
  }

  get oldest(): number | undefined {
    return this.#history[this.#forgotten]?.revision;
  }

  forget(): RevisionChanges {
    const done = this.#history[this.#forgotten]!;
    for (const version of done.changes) {
      version.previous = null;
      if (version.version > 0 || this.#newest.get(version.key) !== version) continue;
      // The key may return from another shard with an old revision, which a snapshot must not take for the earlier state.
      if (this.#replaced.size > 0) this.#keepForSnapshots(version);
      this.#newest.delete(version.key);
      this.#order.delete(version.key);
      this.#deleted.delete(version.key);
    }
    this.#history[this.#forgotten++] = forgotten;
    if (this.#forgotten >= 1_024 && this.#forgotten * 2 >= this.#history.length) {
      this.#history = this.#history.slice(this.#forgotten);
      this.#forgotten = 0;
    }
    return done;
  }

  after(revision: number): RevisionChanges | undefined {
    const history = this.#history;
    // If no revision number was skipped, the index can be calculated.
    const guess = history[this.#forgotten + revision + 1 - (this.oldest ?? 0)];
    if (guess?.revision === revision + 1) return guess;
    return history[firstWhere(this.#forgotten, history.length, (at) => history[at]!.revision > revision)];
  }

  isQuiet(revision: number): boolean {
    return this.after(revision - 1)!.isQuiet;
  }

  *latest(): Iterable<RevisionChanges> {
    for (let i = this.#history.length - 1; i >= this.#forgotten; i--) yield this.#history[i]!;
  }

  snapshot(compacted: number): Omit<KeyspaceSnapshot, "compacted"> {
    const history = this.#history.slice(this.#forgotten);
    // Keys from other shards keep their old revisions, but belong to the history.
    const adopted = new Set(history.filter(({ isQuiet }) => isQuiet).flatMap(({ changes }) => changes));
    const isIn = (one: Version): boolean => one.revision <= compacted && one.version > 0 && !adopted.has(one);
    // Versions that were replaced after `compacted`. Newer versions link to them only until the history is discarded.
    const changed: Version[] = [];
    for (const { changes } of history)
      for (const { previous } of changes) if (previous && isIn(previous)) changed.push(previous);
    const replaced = new Map<Bytes, Version>();
    const reader = new WeakRef(replaced);
    this.#replaced.add(reader);
    const [order, newest, readers] = [this.#order.clone(), this.#newest, this.#replaced];
    const base = function* (): Iterable<KeyValue> {
      yield* changed;
      for (const key of order.keys()) {
        const version = replaced.get(key) ?? newest.get(key);
        if (version && isIn(version)) yield version;
      }
      readers.delete(reader);
    };
    return { base: base(), history };
  }
}

const forgotten: RevisionChanges = { revision: 0, changes: [], isQuiet: true };

function countIn(keys: Keys, { from, to }: KeyRange): number {
  const end = to ?? keys.maxKey();
  return end === undefined || end < from ? 0 : keys.forRange(from, end, to === null);
}

function compare(a: Bytes, b: Bytes): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
