import type { KeyIndexRoot, Row, SqliteFile } from "@coterie/service-kit/internal/disk";
import { type KeyValue, sizeOf } from "../../core/keyspace/versions.ts";
import { leaseFields, leaseIdOf } from "../../core/lease-id.ts";
import { RowBuffer } from "./row-buffer.ts";
import { RowChecksums } from "./row-checksums.ts";

export const versionRowsSchema: string = "CREATE TABLE changes (number INTEGER PRIMARY KEY, record BLOB);";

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
  /** The changes from this number on have left the history, but the versions that they have replaced still have their rows. */
  readonly unswept?: number;
}

/** A version of a key. Versions are numbered from 1, in the order of the changes. */
export interface VersionRow extends KeyValue {
  readonly number: number;
  /** The number of the key's previous version; 0 if there is none. */
  readonly previous: number;
}

// A version is a checksum (u32), previous, created, revision and version (f64 each), the lengths of the key (u32) and of the lease
// id's digits (u8), and then the lease id, the key and the value.
const versionHeadBytes = 41;
const filePageBytes = 4_096;
/** Rows that are read in order are fetched in pages of at most this many rows, and about this many bytes. */
const rowsInPageMax = 32;
const pageBytes = 262_144;
const removedAtOnce = 32;

/** Reads and writes versions. Each has its own row, because it stays until its key changes, however short the history is. */
export class VersionRows {
  readonly #file: SqliteFile;
  readonly #checksums: RowChecksums;
  /** Consecutive rows that were fetched before they were needed. */
  #versionsAhead: readonly VersionRow[] = [];
  /** The latest rows, which SQLite does not have yet. A statement that misses its row is repeated after they are inserted. */
  readonly #newVersions: RowBuffer;
  /** The numbers of removed versions whose rows still exist. */
  readonly #removed: number[] = [];

  /** `writer` is the instance that adds rows on this connection, if that is another one. */
  constructor(file: SqliteFile, salt: number, writer?: VersionRows) {
    this.#file = file;
    this.#checksums = new RowChecksums(file, salt);
    this.#newVersions = writer ? writer.#newVersions : new RowBuffer(file, "changes");
  }

  /** Passes all changes to SQLite. Must be called before a commit. */
  flush(): void {
    this.#newVersions.flush();
    this.flushRemoved();
  }

  #versionRow(number: number): Row | undefined {
    const row = this.#file.get("SELECT record FROM changes WHERE number = ?", number);
    return row ?? (this.#newVersions.flush() ? this.#versionRow(number) : undefined);
  }

  version(number: number): VersionRow {
    return this.#versionOf(number, this.#versionRow(number));
  }

  /** Verifies a version. Returns about how many bytes SQLite has read, which includes a whole page even for a small row. */
  check(number: number): number {
    return filePageBytes + this.#checksums.verified("version", number, this.#versionRow(number)).length;
  }

  #versionOf(number: number, row: Row | undefined): VersionRow {
    const record = this.#checksums.verified("version", number, row);
    const keyAt = versionHeadBytes + record[40]!;
    const valueAt = keyAt + record.readUInt32LE(36);
    const version = {
      number,
      previous: record.readDoubleLE(4),
      key: record.toString("latin1", keyAt, valueAt),
      value: record.toString("latin1", valueAt),
      created: record.readDoubleLE(12),
      revision: record.readDoubleLE(20),
      version: record.readDoubleLE(28),
      lease: 0,
    };
    if (keyAt === versionHeadBytes) return version;
    return { ...version, ...leaseFields(leaseIdOf(record.toString("latin1", versionHeadBytes, keyAt))) };
  }

  /** Like `version`, but faster if the caller goes on with the next numbers. */
  versionInOrder(number: number): VersionRow {
    const ahead = this.#versionsAhead;
    const at = number - (ahead[0]?.number ?? 0);
    if (ahead[at]?.number === number) return ahead[at];
    this.#versionsAhead = this.#page(number, Number.MAX_SAFE_INTEGER, at === ahead.length ? ahead : []);
    const [first] = this.#versionsAhead;
    return first?.number === number ? first : this.version(number);
  }

  /** The stored versions from one number up to another. The caller must check that none is missing. */
  *versionsIn(from: number, end: number): Iterable<VersionRow> {
    this.#newVersions.flush();
    for (
      let page = this.#page(from, end, []);
      page.length > 0;
      page = this.#page(page.at(-1)!.number + 1, end, page)
    )
      yield* page;
  }

  /** The size of the page before tells how many rows to fetch. */
  #page(from: number, end: number, before: readonly VersionRow[]): VersionRow[] {
    const bytes = before.reduce((sum, row) => sum + sizeOf(row), 0);
    const count = Math.ceil(before.length * Math.min(4, pageBytes / (bytes + 1)));
    const sql = "SELECT * FROM changes WHERE number >= ? AND number < ? ORDER BY number LIMIT ?";
    let last = from - 1;
    return this.#file.all(sql, from, end, Math.max(1, Math.min(count, rowsInPageMax))).map((row) => {
      const number = Number(row.number);
      if (!(number > last && number < end)) throw this.#file.damaged(`version ${number} is out of order`);
      last = number;
      return this.#versionOf(number, row);
    });
  }

  addVersion({
    number,
    previous,
    key,
    value,
    created,
    revision,
    version,
    lease,
    exactLease,
  }: VersionRow): void {
    const digits = lease === 0 ? "" : String(exactLease ?? lease);
    const record = Buffer.allocUnsafe(versionHeadBytes + digits.length + key.length + value.length);
    record.writeDoubleLE(previous, 4);
    record.writeDoubleLE(created, 12);
    record.writeDoubleLE(revision, 20);
    record.writeDoubleLE(version, 28);
    record.writeUInt32LE(key.length, 36);
    record[40] = digits.length;
    record.write(value, versionHeadBytes + record.write(digits + key, versionHeadBytes, "latin1"), "latin1");
    this.#newVersions.add(number, this.#checksums.sealed(number, record));
  }

  removeVersion(number: number): void {
    if (this.#removed.push(number) === removedAtOnce) this.flushRemoved();
  }

  /** Deletes the rows of the removed versions. */
  flushRemoved(): void {
    if (this.#removed.length === 0) return;
    const numbers = this.#removed.splice(0);
    const sql = `DELETE FROM changes WHERE number IN (?${", ?".repeat(numbers.length - 1)})`;
    let count = this.#file.run(sql, ...numbers);
    if (count < numbers.length && this.#newVersions.flush()) count += this.#file.run(sql, ...numbers);
    if (count !== numbers.length) throw this.#file.damaged("a replaced version is missing");
  }
}
