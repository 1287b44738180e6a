import { crc32 } from "node:zlib";
import { bufferOf, type Row, type SqliteFile } from "@coterie/service-kit/disk";
import type { KeyValue } from "../../core/keyspace.ts";
import { leaseFields, leaseIdOf } from "../../core/lease-id.ts";

export const versionRowsSchema: string = `
  CREATE TABLE changes (number INTEGER PRIMARY KEY, record BLOB);
  CREATE TABLE revisions (number INTEGER PRIMARY KEY, record BLOB);`;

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
const rowsInPage = 32;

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

  constructor(file: SqliteFile, salt: number) {
    this.#file = file;
    this.#salt = salt;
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
    return this.#versionOf(number, this.#file.get("SELECT record FROM changes WHERE number = ?", number));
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

  /** The stored versions before a number. The caller must check that none is missing. */
  *versionsBefore(end: number): Iterable<VersionRow> {
    const sql = `SELECT * FROM changes WHERE number > ? AND number < ? ORDER BY number LIMIT ${rowsInPage}`;
    for (let last = 0; ; ) {
      const rows = this.#file.all(sql, last, end);
      if (rows.length === 0) return;
      for (const row of rows) {
        const number = Number(row.number);
        if (!(number > last && number < end)) throw this.#file.damaged(`version ${number} is out of order`);
        last = number;
        yield this.#versionOf(number, row);
      }
    }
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
    this.#file.run("INSERT INTO changes VALUES (?, ?)", number, record);
  }

  removeVersion(number: number): void {
    if (this.#file.run("DELETE FROM changes WHERE number = ?", number) !== 1)
      throw this.#file.damaged(`version ${number} is missing`);
  }

  revision(revision: number): RevisionRow {
    return this.#revisionOf(
      revision,
      this.#file.get("SELECT record FROM revisions WHERE number = ?", revision),
    );
  }

  /** The first revision after the given one. Such a revision must exist. */
  revisionAfter(after: number): RevisionRow {
    const row = this.#file.get("SELECT * FROM revisions WHERE number > ? ORDER BY number LIMIT 1", after);
    const found = row && this.#revisionOf(Number(row.number), row);
    if (found && found.before <= after && after < found.revision) return found;
    throw this.#file.damaged(`the revision after ${after} is missing`);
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
    this.#file.run("INSERT INTO revisions VALUES (?, ?)", revision, record);
  }

  removeRevision(revision: number): void {
    this.#file.run("DELETE FROM revisions WHERE number = ?", revision);
  }
}
