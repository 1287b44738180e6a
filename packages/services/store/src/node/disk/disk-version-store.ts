import { type IndexPage, KeyIndex, RowCache, type SqliteFile } from "@coterie/service-kit/internal/disk";
import { type Bytes, isOneKey, type KeyRange } from "../../core/key-range.ts";
import {
  detached,
  existedAt,
  type Forgotten,
  type KeyValue,
  type Piece,
  type PiecewiseSnapshot,
  type PlacedVersion,
  sizeOf,
  type Version,
  type VersionStore,
} from "../../core/keyspace/versions.ts";
import { withExactLease } from "../../core/lease-id.ts";
import { workOf } from "../../core/steps.ts";
import { type ChangeSummary, type StoredRevision, summaryBytes } from "./block-codec.ts";
import { readVersions } from "./disk-snapshot.ts";
import { firstAfter, RevisionBlocks } from "./revision-blocks.ts";
import { hashOf } from "./row-checksums.ts";
import { inRowOrder } from "./row-order.ts";
import { type VersionRow, VersionRows, type VersionsRoot } from "./version-rows.ts";

const cachedBytesMax = 8 * 2 ** 20;
/** At least this many latest revisions are kept in memory, because every watch reads them. */
const latestMin = 1_024;
/** A piece of a revision ends after this much work. */
const pieceWork = 256;
/** A revision with larger summaries is stored without them, so that every block is quick to read. */
const summariesBytesMax = 65_536;
/** The blocks of discarded revisions are removed together, at the latest after this many changes. */
const discardedMax = 1_024;
/** To handle a row costs about as much as to read or write this many bytes. */
const rowBytes = 1_024;
/** The approximate number of bytes that one step of `verify` reads. */
const stepBytes = 65_536;

/**
 * The versions of a keyspace in SQLite. The index has the number of each key's latest version, and each version has the number
 * of its previous version. Every read is verified, and throws `StoreCorruptError` instead of returning a wrong result.
 */
export class DiskVersionStore implements VersionStore {
  readonly #file: SqliteFile;
  readonly #rows: VersionRows;
  readonly #blocks: RevisionBlocks;
  /** These read the oldest revisions. Watches use `#rows` and `#blocks`, so that both can read ahead. */
  readonly #oldestRows: VersionRows;
  readonly #oldestBlocks: RevisionBlocks;
  readonly #cache: RowCache<StoredVersion> = new RowCache<StoredVersion>(cachedBytesMax, sizeOf);
  readonly #index: KeyIndex;
  readonly #salt: number;
  length: number;
  #oldest: StoredRevision | undefined;
  #newest: number;
  #next: number;
  #sum: number;
  /** The number of the first version that belongs to no revision yet. */
  #begun: number;
  /** The summaries of the versions from `#begun` on; undefined if their revision gets none. */
  #summaries: ChangeSummary[] | undefined = [];
  #summariesBytes = 0;
  /** Without their summaries, which may be large. */
  #latest: StoredRevision[] = [];
  /** The piece that was read last. Many watches often need the same one. */
  #shared: { readonly first: number; readonly piece: Piece } | undefined;
  /** Changes that have left the history. */
  #unswept: ChangeSummary[] = [];
  #swept = 0;
  /** The number of changes that were discarded since blocks were last removed. */
  #discarded = 0;
  /** The result of the last `flush`, which describes the data that a second connection sees. */
  #flushed: VersionsRoot;
  #flushedCompacted: number;
  /** About how many bytes have changed since the last `flush`. */
  changedBytes = 0;

  /** `root` is undefined for a new file. */
  constructor(file: SqliteFile, root: VersionsRoot | undefined, compacted: number) {
    this.#flushedCompacted = compacted;
    const salt = root?.salt ?? Number(file.get("SELECT random() & 0xffffffff AS salt")!.salt);
    this.#flushed = root ?? { salt, next: 1, sum: 0, length: 0, oldest: 0, newest: 0 };
    const { index, next, sum, length, oldest, newest, unswept } = this.#flushed;
    this.#file = file;
    this.#salt = salt;
    this.#rows = new VersionRows(file, salt);
    this.#oldestRows = new VersionRows(file, salt, this.#rows);
    this.#blocks = new RevisionBlocks(file, salt);
    this.#oldestBlocks = new RevisionBlocks(file, salt, this.#blocks);
    this.#index = new KeyIndex(file, index);
    this.length = length;
    this.#oldest = length > 0 ? this.#oldestBlocks.get(oldest) : undefined;
    this.#newest = newest;
    this.#next = next;
    this.#begun = next;
    this.#sum = sum;
    for (let number = unswept ?? next; number < this.#historyStart; number++)
      this.#noteUnswept(summaryOf(this.#rows.versionInOrder(number)));
  }

  /** Writes the changes that are only in memory. The caller stores the result in the same transaction. */
  flush(compacted: number): VersionsRoot {
    const { length, oldest = 0 } = this;
    this.#rows.flush();
    this.#blocks.flush();
    this.#removeDiscarded();
    const unswept = this.#unswept[this.#swept]?.number;
    this.#flushed = {
      salt: this.#salt,
      index: this.#index.flush(),
      next: this.#next,
      sum: this.#sum,
      length,
      oldest,
      newest: this.#newest,
      ...(unswept !== undefined && { unswept }),
    };
    this.#flushedCompacted = compacted;
    this.changedBytes = 0;
    return this.#flushed;
  }

  get oldest(): number | undefined {
    return this.#oldest?.revision;
  }

  /** The number of the first version that belongs to the history or to the current command. */
  get #historyStart(): number {
    return this.#oldest?.first ?? this.#begun;
  }

  /** The previous version of a version exists until the version's own revision is discarded. */
  readonly #previousOf = ({ number, previousNumber }: StoredVersion): StoredVersion | null =>
    previousNumber === 0 || number < this.#historyStart ? null : this.#version(previousNumber);

  #version(number: number): StoredVersion {
    return this.#cache.peek(number) ?? new StoredVersion(this.#rows.version(number), this.#previousOf);
  }

  #versionInOrder(number: number, rows: VersionRows): StoredVersion {
    return this.#cache.peek(number) ?? new StoredVersion(rows.versionInOrder(number), this.#previousOf);
  }

  get(key: Bytes): StoredVersion | undefined {
    this.#file.demandUsable();
    const number = this.#index.get(key);
    if (number === undefined) return undefined;
    const version = this.#version(number);
    this.#cache.use(number, version);
    return version;
  }

  *in(range: KeyRange, revision: number): Iterable<PlacedVersion> {
    if (isOneKey(range)) {
      const only = this.get(range.from);
      if (only) yield only;
    } else for (const { numbers, at } of this.#entriesIn(range, revision)) yield this.#version(numbers[at]!);
  }

  *keysIn(range: KeyRange): Iterable<Bytes> {
    for (const { keys, at } of this.#entriesIn(range, Number.POSITIVE_INFINITY)) yield keys[at]!;
  }

  count(range: KeyRange, revision: number): number {
    let count = 0;
    for (const { numbers, tags, at } of this.#entriesIn(range, revision))
      if (Math.abs(tags[at]!) <= revision || existedAt(this.#version(numbers[at]!), revision)) count++;
    return count;
  }

  /** The index's entries in a range, without the keys that were deleted up to a revision. Yields one object for each page. */
  *#entriesIn(
    { from: start, to }: KeyRange,
    revision: number,
  ): Iterable<IndexPage & { readonly at: number }> {
    for (let from: Bytes | null = start; from !== null;) {
      this.#file.demandUsable();
      const page: IndexPage & { at: number } = { ...this.#index.pageIn(from, to, revision), at: 0 };
      for (const { keys, tags } = page; page.at < keys.length; page.at++) {
        if (to !== null && keys[page.at]! >= to) return;
        if (tags[page.at]! > 0 || -tags[page.at]! > revision) yield page;
      }
      from = page.next;
    }
  }

  push(change: KeyValue, previous: PlacedVersion | null): void {
    const row = this.#insert(change, previous?.place ?? 0);
    this.#cache.supersede(row.previous, row.number, new StoredVersion(row, this.#previousOf));
    const summary = summaryOf(row);
    this.#summariesBytes += summaryBytes(summary);
    // If a revision changes a key twice, `sweep` removes the first version, so `forget` must read it at once.
    if (this.#summariesBytes > summariesBytesMax || row.previous >= this.#begun) this.#summaries = undefined;
    this.#summaries?.push(summary);
  }

  #insert(change: KeyValue, previous: number): VersionRow {
    const { key, value, created, revision, version, lease, exactLease } = change;
    const number = this.#next++;
    const row = withExactLease(
      { number, previous, key, value, created, revision, version, lease },
      exactLease,
    );
    this.#rows.addVersion(row);
    this.#sum = (this.#sum + hashOf(number)) >>> 0;
    // With this tag, listings skip deleted keys, and `count` rarely needs to read a version.
    this.#index.set(key, number, version > 0 ? revision : -revision);
    this.changedBytes += rowBytes + sizeOf(change);
    return row;
  }

  #remove(number: number): void {
    this.#rows.removeVersion(number);
    this.changedBytes += rowBytes;
    this.#sum = (this.#sum - hashOf(number)) >>> 0;
  }

  replace(version: KeyValue): void {
    while (this.sweep());
    const number = this.#index.get(version.key);
    if (number !== undefined) this.#remove(number);
    this.#insert(version, 0);
    this.#begun = this.#next;
  }

  record(revision: number, isQuiet: boolean): void {
    const [before, first, last] = [this.#newest, this.#begun, this.#next - 1];
    const stored = { revision, before, first, last, isQuiet, summaries: this.#summaries };
    this.#blocks.add(stored);
    this.#begun = this.#next;
    this.#summaries = [];
    this.#summariesBytes = 0;
    this.length++;
    this.#oldest ??= stored;
    this.#newest = revision;
    this.#latest.push({ revision, before, first, last, isQuiet, summaries: undefined });
    if (this.#latest.length >= 2 * latestMin) this.#latest = this.#latest.slice(latestMin);
  }

  /** Leaves the rows of the replaced versions to `sweep`, because removing many of them would make the transaction too large. */
  forget(): Forgotten {
    const { revision, first, last, summaries } = this.#oldest!;
    this.#oldest = this.length > 1 ? this.#oldestBlocks.after(revision) : undefined;
    this.length--;
    this.#discarded += last - first + 1;
    if (this.#discarded >= discardedMax) this.#removeDiscarded();
    if (summaries === undefined) {
      const changes: KeyValue[] = [];
      return { sizes: this.#forgetRows(first, last, changes), changes: () => changes };
    }
    for (const summary of summaries) this.#noteUnswept(summary);
    return {
      sizes: summaries.map(({ size }) => size),
      changes: () => summaries.map((summary) => this.#forgottenChange(summary, revision)),
    };
  }

  *#forgetRows(first: number, last: number, changes: KeyValue[]): Iterable<number> {
    for (let number = first; number <= last; number++) {
      const row = this.#oldestRows.versionInOrder(number);
      this.#noteUnswept(summaryOf(row));
      changes.push(row);
      yield sizeOf(row);
    }
  }

  /** `sweep` may have removed the row of a deletion. The row of a put stays until a later revision is discarded. */
  #forgottenChange({ number, deletedKey }: ChangeSummary, revision: number): KeyValue {
    if (deletedKey === undefined) return this.#oldestRows.versionInOrder(number);
    return { key: deletedKey, value: "", created: 0, revision, version: 0, lease: 0 };
  }

  #removeDiscarded(): void {
    if (this.#discarded > 0) this.#blocks.removeUpTo(this.#oldest?.before ?? this.#newest);
    this.#discarded = 0;
  }

  #noteUnswept(summary: ChangeSummary): void {
    if (summary.previous !== 0 || summary.deletedKey !== undefined) this.#unswept.push(summary);
  }

  /** The number of changes that `sweep` has yet to handle. */
  get unswept(): number {
    return this.#unswept.length - this.#swept;
  }

  /** Removes what one change has left behind when it left the history. Returns false if nothing was left. */
  sweep(): boolean {
    if (this.unswept === 0) return false;
    const { number, previous, deletedKey } = this.#unswept[this.#swept++]!;
    if (this.unswept === 0) [this.#unswept, this.#swept] = [[], 0];
    if (previous !== 0) this.#remove(previous);
    if (deletedKey !== undefined && this.#index.get(deletedKey) === number) {
      this.#index.delete(deletedKey);
      this.#remove(number);
    }
    if (this.unswept === 0) this.#rows.flushRemoved();
    return true;
  }

  #rowAfter(revision: number): StoredRevision | undefined {
    const oldest = this.#oldest;
    this.#file.demandUsable();
    if (oldest === undefined || revision >= this.#newest) return undefined;
    if (revision < oldest.revision) return oldest;
    return firstAfter(this.#latest, revision) ?? this.#blocks.after(revision);
  }

  after(after: number, offset: number): Piece | undefined {
    const row = this.#rowAfter(after);
    if (row === undefined) return undefined;
    const { revision, isQuiet } = row;
    const first = row.first + offset;
    if (first > row.last) return { revision, changes: [], isQuiet };
    if (this.#shared?.first === first) return this.#shared.piece;
    const changes: Version[] = [];
    for (let work = 0; work < pieceWork && first + changes.length <= row.last;) {
      // A watch reads the previous versions after it has advanced, and then it could not repeat the step after a repair.
      const change = detached(this.#versionInOrder(first + changes.length, this.#rows));
      changes.push(change);
      work += Math.max(workOf(change), change.previous ? workOf(change.previous) : 0);
    }
    const rest = first + changes.length <= row.last ? { rest: offset + changes.length } : {};
    this.#shared = { first, piece: { revision, changes, isQuiet, ...rest } };
    return this.#shared.piece;
  }

  sizeAfter(revision: number): { readonly revision: number; readonly size: number } | undefined {
    const row = this.#rowAfter(revision);
    return row && { revision: row.revision, size: row.last - row.first + 1 };
  }

  isQuiet(revision: number): boolean {
    return this.#blocks.get(revision).isQuiet;
  }

  *latest(): ReturnType<VersionStore["latest"]> {
    for (let revision = this.#newest; revision >= (this.oldest ?? Number.POSITIVE_INFINITY);) {
      const row = this.#blocks.get(revision);
      yield { changes: this.#changesOf(row), isQuiet: row.isQuiet };
      revision = row.before;
    }
  }

  *#changesOf({ first, last }: StoredRevision): Iterable<KeyValue> {
    for (let number = first; number <= last; number++) yield this.#version(number);
  }

  /** Returns the state of the last commit. */
  snapshot(): PiecewiseSnapshot {
    const reader = this.#file.reader();
    return {
      compacted: this.#flushedCompacted,
      ...readVersions(reader, this.#flushed, () => reader.close()),
    };
  }

  /** Reads the index, the latest versions and the history from the file. Commands may be applied between two steps, unless `isIdle` is set. */
  *verify(isIdle: boolean = false): Iterable<number> {
    yield* isIdle ? this.#verifyKeysInRowOrder() : this.#verifyKeys();
    yield* this.#verifyHistory();
  }

  *#verifyKeys(): Iterable<number> {
    let bytes = 0;
    for (let from: Bytes | null = ""; from !== null;) {
      const { keys, numbers, next } = this.#index.page(from, true);
      let count = 0;
      while (count < keys.length && bytes < stepBytes) bytes += this.#rows.check(numbers[count++]!);
      from = count < keys.length ? keys[count]! : next;
      if (bytes < stepBytes) continue;
      yield bytes;
      bytes = 0;
    }
    yield bytes;
  }

  /** Makes the same checks as `#verifyKeys`, which reads a random page of the file for each key. */
  *#verifyKeysInRowOrder(): Iterable<number> {
    for (const numbers of inRowOrder(this.#indexedNumbers(), this.#next)) {
      let bytes = 0;
      for (const number of numbers) {
        bytes += this.#rows.check(number);
        if (bytes < stepBytes) continue;
        yield bytes;
        bytes = 0;
      }
      yield bytes;
    }
  }

  *#indexedNumbers(): Iterable<readonly number[]> {
    for (let from: Bytes | null = ""; from !== null;) {
      const { numbers, next } = this.#index.page(from, true);
      yield numbers;
      from = next;
    }
  }

  /** Each version that is not the latest one of its key is the previous version of a change in the history. */
  *#verifyHistory(): Iterable<number> {
    const end = this.#newest;
    // The other instances may have fetched their rows long ago.
    const rows = new VersionRows(this.#file, this.#salt, this.#rows);
    const blocks = new RevisionBlocks(this.#file, this.#salt, this.#blocks);
    let bytes = 0;
    for (let after = 0; after < end && this.#oldest !== undefined;) {
      const { revision, first, last } = blocks.after(Math.max(after, this.#oldest.before));
      after = revision;
      for (let number = first; number <= last && revision >= (this.oldest ?? Infinity); number++) {
        const version = rows.versionInOrder(number);
        bytes += rowBytes + sizeOf(version) + (version.previous === 0 ? 0 : rows.check(version.previous));
        if (bytes < stepBytes) continue;
        yield bytes;
        bytes = 0;
      }
    }
    yield bytes;
  }
}

function summaryOf(row: VersionRow): ChangeSummary {
  const { number, previous, key, version } = row;
  return { number, previous, size: sizeOf(row), deletedKey: version === 0 ? key : undefined };
}

/** A version in SQLite. Its previous version is read only on demand. */
class StoredVersion implements PlacedVersion {
  readonly number: number;
  readonly previousNumber: number;
  readonly key: Bytes;
  readonly value: Bytes;
  readonly created: number;
  readonly revision: number;
  readonly version: number;
  readonly lease: number;
  declare readonly exactLease?: bigint;
  readonly #previousOf: (version: StoredVersion) => PlacedVersion | null;

  constructor(row: VersionRow, previousOf: (version: StoredVersion) => PlacedVersion | null) {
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

  get place(): number {
    return this.number;
  }

  get previous(): PlacedVersion | null {
    return this.#previousOf(this);
  }
}
