import { crc32 } from "node:zlib";
import { bufferOf, type Row, type SqliteFile } from "@coterie/service-kit/internal/disk";

/** Maps a row's number to 32 bits, so that a sum over many numbers shows a missing row. */
export function hashOf(number: number): number {
  const mixed = Math.imul((number >>> 0) ^ Math.imul(number / 2 ** 32, 0x9e3779b1), 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 0;
}

/**
 * The checksums of rows that never change, and whose numbers are never used again. Such a row is right if its checksum is right,
 * because the checksum also covers the row's number and a random value that identifies the file.
 */
export class RowChecksums {
  readonly #file: SqliteFile;
  readonly #salt: number;

  constructor(file: SqliteFile, salt: number) {
    this.#file = file;
    this.#salt = salt;
  }

  #checksumOf(number: number, record: Buffer): number {
    return crc32(record.subarray(4), (this.#salt + hashOf(number)) >>> 0);
  }

  /** Writes the checksum into the first four bytes, and returns the record. */
  sealed(number: number, record: Buffer): Buffer {
    record.writeUInt32LE(this.#checksumOf(number, record));
    return record;
  }

  /** Returns the row's record, or throws `StoreCorruptError`. */
  verified(what: string, number: number, row: Row | undefined): Buffer {
    const record = bufferOf(row?.record);
    if (record && record.length > 4 && record.readUInt32LE(0) === this.#checksumOf(number, record))
      return record;
    throw this.#file.damaged(`${what} ${number} is missing or has changed`);
  }
}
