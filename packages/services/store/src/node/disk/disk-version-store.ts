import type { SqliteFile } from "@coterie/service-kit/disk";
import { KeyIndex, type KeyIndexRoot } from "@coterie/service-kit/disk";
import type { Bytes, KeyRange } from "../../core/key-range.ts";
import {
  type KeyspaceSnapshot,
  type KeyValue,
  type RevisionChanges,
  sizeOf,
  type Version,
  type VersionStore,
} from "../../core/keyspace.ts";
import { hashOf, type RevisionRow, type VersionRow, VersionRows } from "./version-rows.ts";

/** What the versions need to continue after a restart. The field names are part of the file format. */
export interface VersionsRoot {
  readonly salt: number;
  readonly index?: KeyIndexRoot;
  /** The number of the next version. */
  readonly next: number;
  /** The sum of `hashOf` over the numbers of all stored versions. */
  readonly sum: number;
  /** The number of stored revisions, and the oldest and the newest revision. */
  readonly length: number;
  readonly oldest: number;
  readonly newest: number;
}

/** The number of latest revisions that are kept in memory, because every watch reads them. */
const latestMax = 32;
/** The approximate number of bytes that one step of `verify` reads. */
const stepBytes = 65_536;

/**
 * The versions of a keyspace in SQLite. The index has the number of each key's latest version, and each version has the number
 * of its previous version. Every read is verified, and throws `StoreCorruptError` instead of returning a wrong result.
 */
export class DiskVersionStore implements VersionStore {
  readonly #file: SqliteFile;
  readonly #rows: VersionRows;
  readonly #index: KeyIndex;
  readonly #salt: number;
  readonly #readers: Set<SqliteFile> = new Set();
  length: number;
  #oldest: RevisionRow | undefined;
  #newest: number;
  #next: number;
  #sum: number;
  /** The number of the first version that belongs to no revision yet. */
  #begun: number;
  #latest: RevisionChanges[] = [];
  /** The result of the last `flush`, which describes the data that a second connection sees. */
  #flushed: VersionsRoot;

  /** `root` is undefined for a new file. */
  constructor(file: SqliteFile, root: VersionsRoot | undefined) {
    const salt = root?.salt ?? Number(file.get("SELECT random() & 0xffffffff AS salt")!.salt);
    this.#flushed = root ?? { salt, next: 1, sum: 0, length: 0, oldest: 0, newest: 0 };
    const { index, next, sum, length, oldest, newest } = this.#flushed;
    this.#file = file;
    this.#salt = salt;
    this.#rows = new VersionRows(file, salt);
    this.#index = new KeyIndex(file, index);
    this.length = length;
    this.#oldest = length > 0 ? this.#rows.revision(oldest) : undefined;
    this.#newest = newest;
    this.#next = next;
    this.#begun = next;
    this.#sum = sum;
  }

  /** Writes the changes that are only in memory. The caller stores the result in the same transaction. */
  flush(): VersionsRoot {
    const { length, oldest = 0 } = this;
    const index = this.#index.flush();
    this.#flushed = {
      salt: this.#salt,
      index,
      next: this.#next,
      sum: this.#sum,
      length,
      oldest,
      newest: this.#newest,
    };
    return this.#flushed;
  }

  get oldest(): number | undefined {
    return this.#oldest?.revision;
  }

  /** The previous version of a version exists until the version's own revision is discarded. */
  readonly #previousOf = (version: StoredVersion): StoredVersion | null => {
    const { number, previousNumber } = version;
    if (previousNumber === 0 || number < (this.#oldest?.first ?? this.#begun)) return null;
    return version.loaded ?? this.#version(previousNumber);
  };

  #version(number: number): StoredVersion {
    return new StoredVersion(this.#rows.version(number), this.#previousOf);
  }

  get(key: Bytes): StoredVersion | undefined {
    const number = this.#index.get(key);
    return number === undefined ? undefined : this.#version(number);
  }

  *from(key: Bytes): Iterable<Version> {
    for (let from: Bytes | null = key; from !== null; ) {
      const { numbers, next } = this.#index.page(from);
      for (const number of numbers) yield this.#version(number);
      from = next;
    }
  }

  count(range: KeyRange, revision: number): number {
    let count = 0;
    for (let from: Bytes | null = range.from; from !== null; ) {
      const { keys, numbers, tags, next } = this.#index.page(from);
      for (let i = 0; i < keys.length; i++) {
        if (range.to !== null && keys[i]! >= range.to) return count;
        const tag = tags[i]!;
        if (Math.abs(tag) <= revision ? tag > 0 : this.#existed(numbers[i]!, revision)) count++;
      }
      from = next;
    }
    return count;
  }

  #existed(number: number, revision: number): boolean {
    let version: Version | null = this.#version(number);
    while (version && version.revision > revision) version = version.previous;
    return version !== null && version.version > 0;
  }

  push(change: KeyValue, previous: Version | null): Version {
    const before = (previous ?? undefined) as StoredVersion | undefined;
    const version = this.#insert(change, before?.number ?? 0);
    version.loaded = before;
    return version;
  }

  #insert(change: KeyValue, previous: number): StoredVersion {
    const row = { ...change, number: this.#next++, previous };
    this.#rows.addVersion(row);
    this.#sum = (this.#sum + hashOf(row.number)) >>> 0;
    // With this tag, `count` rarely needs to read a version.
    this.#index.set(row.key, row.number, row.version > 0 ? row.revision : -row.revision);
    return new StoredVersion(row, this.#previousOf);
  }

  #remove(number: number): void {
    this.#rows.removeVersion(number);
    this.#sum = (this.#sum - hashOf(number)) >>> 0;
  }

  replace(version: KeyValue): void {
    const number = this.#index.get(version.key);
    if (number !== undefined) this.#remove(number);
    this.#insert(version, 0);
    this.#begun = this.#next;
  }

  record(done: RevisionChanges): void {
    const { revision, isQuiet } = done;
    const row = { revision, before: this.#newest, first: this.#begun, last: this.#next - 1, isQuiet };
    this.#rows.addRevision(row);
    this.#begun = this.#next;
    this.length++;
    this.#oldest ??= row;
    this.#newest = revision;
    this.#latest.push(done);
    if (this.#latest.length > latestMax) this.#latest.shift();
  }

  forget(): RevisionChanges {
    const { revision, isQuiet } = this.#oldest!;
    const changes = this.#changesOf(this.#oldest!);
    for (const { number, previousNumber, key, version } of changes) {
      if (previousNumber !== 0) this.#remove(previousNumber);
      if (version > 0 || this.#index.get(key) !== number) continue;
      this.#index.delete(key);
      this.#remove(number);
    }
    this.#rows.removeRevision(revision);
    this.#oldest = this.length > 1 ? this.#rows.revisionAfter(revision) : undefined;
    this.length--;
    if (this.#latest[0]?.revision === revision) this.#latest.shift();
    return { revision, changes, isQuiet };
  }

  #changesOf({ first, last }: RevisionRow): StoredVersion[] {
    return Array.from({ length: last - first + 1 }, (_, i) => this.#version(first + i));
  }

  #rowAfter(revision: number): RevisionRow | undefined {
    const oldest = this.#oldest;
    if (oldest === undefined || revision >= this.#newest) return undefined;
    return revision < oldest.revision ? oldest : this.#rows.revisionAfter(revision);
  }

  after(revision: number): RevisionChanges | undefined {
    const [first] = this.#latest;
    if (first && first.revision <= revision && !this.#file.isDamaged)
      return this.#latest.find((done) => done.revision > revision);
    const row = this.#rowAfter(revision);
    if (row === undefined) return undefined;
    const changes = this.#changesOf(row);
    // A watch reads the previous versions after it has advanced, and then it could not repeat the step after a repair.
    for (const change of changes) change.loaded = this.#previousOf(change) ?? undefined;
    return { revision: row.revision, changes, isQuiet: row.isQuiet };
  }

  isQuiet(revision: number): boolean {
    return this.#rows.revision(revision).isQuiet;
  }

  *latest(): Iterable<RevisionChanges> {
    for (let revision = this.#newest; revision >= (this.oldest ?? Number.POSITIVE_INFINITY); ) {
      const row = this.#rows.revision(revision);
      yield { revision, changes: this.#changesOf(row), isQuiet: row.isQuiet };
      revision = row.before;
    }
  }

  /** All changes must be committed. */
  snapshot(): Omit<KeyspaceSnapshot, "compacted"> {
    const root = this.#flushed;
    const readers = this.#readers;
    const reader = this.#file.reader();
    readers.add(reader);
    const close = (): void => {
      readers.delete(reader);
      reader.close();
    };
    const rows = new VersionRows(reader, root.salt);
    let sum = 0;
    const base = function* (): Iterable<KeyValue> {
      let isComplete = false;
      try {
        const end = root.length > 0 ? rows.revision(root.oldest).first : root.next;
        for (const row of rows.versionsBefore(end)) {
          sum = (sum + hashOf(row.number)) >>> 0;
          if (row.version > 0) yield row;
        }
        isComplete = true;
      } finally {
        // If the receiver of the snapshot has stopped, the history is not read.
        if (!isComplete) close();
      }
    };
    const history = function* (): Iterable<RevisionChanges> {
      try {
        for (let revision = root.oldest - 1; root.length > 0 && revision < root.newest; ) {
          const row = rows.revisionAfter(revision);
          const changes: Version[] = [];
          for (let number = row.first; number <= row.last; number++) {
            changes.push({ ...rows.version(number), previous: null });
            sum = (sum + hashOf(number)) >>> 0;
          }
          ({ revision } = row);
          yield { revision, changes, isQuiet: row.isQuiet };
        }
        if (sum !== root.sum) throw reader.damaged("a version is missing");
      } finally {
        close();
      }
    };
    return { base: base(), history: history() };
  }

  /** Ends the snapshots that are still being read. */
  closeReaders(): void {
    for (const reader of this.#readers) reader.close();
    this.#readers.clear();
  }

  /** Reads the index, the latest versions and the history from the file. Commands may be applied between two steps. */
  *verify(): Iterable<number> {
    yield* this.#verifyKeys();
    yield* this.#verifyHistory();
  }

  *#verifyKeys(): Iterable<number> {
    let bytes = 0;
    for (let from: Bytes | null = ""; from !== null; ) {
      const { keys, numbers, next } = this.#index.page(from, true);
      let count = 0;
      while (count < keys.length && bytes < stepBytes) bytes += sizeOf(this.#rows.version(numbers[count++]!));
      from = count < keys.length ? keys[count]! : next;
      if (bytes < stepBytes) continue;
      yield bytes;
      bytes = 0;
    }
    yield bytes;
  }

  /** Each version that is not the latest one of its key is the previous version of a change in the history. */
  *#verifyHistory(): Iterable<number> {
    const end = this.#newest;
    let bytes = 0;
    for (let row = this.#rowAfter(0); row && row.revision <= end; row = this.#rowAfter(row.revision)) {
      const { first, last } = this.#rows.revision(row.revision);
      for (let number = first; number <= last && row.revision >= (this.oldest ?? end + 1); number++) {
        const version = this.#rows.version(number);
        bytes +=
          sizeOf(version) + (version.previous === 0 ? 0 : sizeOf(this.#rows.version(version.previous)));
        if (bytes < stepBytes) continue;
        yield bytes;
        bytes = 0;
      }
    }
    yield bytes;
  }
}

/** A version in SQLite. Its previous version is read only on demand. */
class StoredVersion implements Version {
  readonly number: number;
  readonly previousNumber: number;
  readonly key: Bytes;
  readonly value: Bytes;
  readonly created: number;
  readonly revision: number;
  readonly version: number;
  readonly lease: number;
  declare readonly exactLease?: bigint;
  /** The previous version, if it has already been read. */
  loaded: StoredVersion | undefined;
  readonly #previousOf: (version: StoredVersion) => Version | null;

  constructor(row: VersionRow, previousOf: (version: StoredVersion) => Version | null) {
    this.number = row.number;
    this.previousNumber = row.previous;
    this.key = row.key;
    this.value = row.value;
    this.created = row.created;
    this.revision = row.revision;
    this.version = row.version;
    this.lease = row.lease;
    if (row.exactLease !== undefined) this.exactLease = row.exactLease;
    this.#previousOf = previousOf;
  }

  get previous(): Version | null {
    return this.#previousOf(this);
  }
}
