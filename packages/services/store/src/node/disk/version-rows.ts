import { crc32 } from "node:zlib";
import { bufferOf, type KeyIndexRoot, type Row, type SqliteFile } from "@coterie/disk-state/internal";
import { leaseFields, leaseIdOf } from "../../core/lease-id.ts";
import { type KeyValue, sizeOf } from "../../core/versions.ts";
import { RowBuffer } from "./row-buffer.ts";

export const versionRowsSchema: string = `
  CREATE TABLE changes (number INTEGER PRIMARY KEY, record BLOB);
  CREATE TABLE revisions (number INTEGER PRIMARY KEY, record BLOB);`;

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

export interface RevisionRow {
  readonly revision: number;
  /** The revision that was stored before this one, which shows whether a row is missing; 0 if there is none. */
  readonly before: number;
  /** The numbers of the revision's first and last version. */
  readonly first: number;
  readonly last: number;
  readonly isQuiet: boolean;
}

// A version is a checksum (u32), previous, created, revision and version (f64 each), the lengths of the key (u32) and of the lease
// id's digits (u8), and then the lease id, the key and the value. A revision is a checksum (u32), before, first and last (f64
// each), and whether the revision is quiet (u8).
const versionHeadBytes = 41;
const revisionBytes = 29;
const filePageBytes = 4_096;
/** Rows that are read in order are fetched in pages of at most this many rows, and about this many bytes. */
const rowsInPageMax = 32;
const pageBytes = 262_144;

/** Maps a row's number to 32 bits, so that a sum over many numbers shows a missing row. */
export function hashOf(number: number): number {
  const mixed = Math.imul((number >>> 0) ^ Math.imul(number / 2 ** 32, 0x9e3779b1), 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 0;
}

/**
 * Reads and writes versions and revisions. Such rows never change, and a number is never used again. So a row is right if its
 * checksum is right, because the checksum also covers the row's number and a random value that identifies the file.
 */
export class VersionRows {
  readonly #file: SqliteFile;
  readonly #salt: number;
  /** Consecutive rows that were fetched before they were needed. */
  #versionsAhead: readonly VersionRow[] = [];
  #revisionsAhead: readonly RevisionRow[] = [];
  #revisionsRead = 0;
  /** The latest rows, which SQLite does not have yet. A statement that misses its row is repeated after they are inserted. */
  readonly #newVersions: RowBuffer;
  readonly #newRevisions: RowBuffer;

  /** `writer` is the instance that adds rows on this connection, if that is another one. */
  constructor(file: SqliteFile, salt: number, writer?: VersionRows) {
    this.#file = file;
    this.#salt = salt;
    this.#newVersions = writer ? writer.#newVersions : new RowBuffer(file, "changes");
    this.#newRevisions = writer ? writer.#newRevisions : new RowBuffer(file, "revisions");
  }

  /** Passes all added rows to SQLite. Must be called before a commit. */
  flush(): void {
    this.#newVersions.flush();
    this.#newRevisions.flush();
  }

  #get(added: RowBuffer, sql: string, number: number): Row | undefined {
    return this.#file.get(sql, number) ?? (added.flush() ? this.#file.get(sql, number) : undefined);
  }

  #versionRow(number: number): Row | undefined {
    return this.#get(this.#newVersions, "SELECT record FROM changes WHERE number = ?", number);
  }

  #checksumOf(number: number, record: Buffer): number {
    return crc32(record.subarray(4), (this.#salt + hashOf(number)) >>> 0);
  }

  #verified(what: string, number: unknown, row: Row | undefined): Buffer {
    const record = bufferOf(row?.record);
    if (record && record.length > 4 && record.readUInt32LE(0) === this.#checksumOf(Number(number), record))
      return record;
    throw this.#file.damaged(`${what} ${number} is missing or has changed`);
  }

  version(number: number): VersionRow {
    return this.#versionOf(number, this.#versionRow(number));
  }

  /** Verifies a version. Returns about how many bytes SQLite has read, which includes a whole page even for a small row. */
  check(number: number): number {
    return filePageBytes + this.#verified("version", number, this.#versionRow(number)).length;
  }

  #versionOf(number: number, row: Row | undefined): VersionRow {
    const record = this.#verified("version", number, row);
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
    record.writeUInt32LE(this.#checksumOf(number, record));
    this.#newVersions.add(number, record);
  }

  removeVersion(number: number): void {
    if (this.#file.run("DELETE FROM changes WHERE number = ?", number) === 1) return;
    if (!this.#newVersions.flush()) throw this.#file.damaged(`version ${number} is missing`);
    this.removeVersion(number);
  }

  revision(revision: number): RevisionRow {
    return this.#revisionOf(
      revision,
      this.#get(this.#newRevisions, "SELECT record FROM revisions WHERE number = ?", revision),
    );
  }

  /** The first revision after the given one. Such a revision must exist. */
  revisionAfter(after: number): RevisionRow {
    const sql = "SELECT * FROM revisions WHERE number > ? ORDER BY number LIMIT 1";
    const row = this.#get(this.#newRevisions, sql, after);
    const found = row && this.#revisionOf(Number(row.number), row);
    if (found && found.before <= after && after < found.revision) return found;
    throw this.#file.damaged(`the revision after ${after} is missing`);
  }

  /** Like `revisionAfter`, but faster if the caller goes on with the next revisions. */
  revisionInOrderAfter(after: number): RevisionRow {
    const next = this.#revisionsAhead[this.#revisionsRead++];
    if (next?.before === after) return next;
    const isInOrder = this.#revisionsAhead[this.#revisionsRead - 2]?.revision === after;
    const sql = `SELECT * FROM revisions WHERE number > ? ORDER BY number LIMIT ${rowsInPageMax}`;
    const rows = isInOrder
      ? this.#file.all(sql, after).map((row) => this.#revisionOf(Number(row.number), row))
      : [];
    this.#revisionsAhead = rows[0]?.before === after ? rows : [this.revisionAfter(after)];
    this.#revisionsRead = 1;
    return this.#revisionsAhead[0]!;
  }

  #revisionOf(revision: number, row: Row | undefined): RevisionRow {
    const record = this.#verified("revision", revision, row);
    const [before, first, last] = [record.readDoubleLE(4), record.readDoubleLE(12), record.readDoubleLE(20)];
    return { revision, before, first, last, isQuiet: record[28] === 1 };
  }

  addRevision({ revision, before, first, last, isQuiet }: RevisionRow): void {
    const record = Buffer.allocUnsafe(revisionBytes);
    record.writeDoubleLE(before, 4);
    record.writeDoubleLE(first, 12);
    record.writeDoubleLE(last, 20);
    record[28] = isQuiet ? 1 : 0;
    record.writeUInt32LE(this.#checksumOf(revision, record));
    this.#newRevisions.add(revision, record);
  }

  removeRevisionsUpTo(revision: number): void {
    this.#newRevisions.flush();
    this.#file.run("DELETE FROM revisions WHERE number <= ?", revision);
  }
}
