import { crc32 } from "node:zlib";
import { bufferOf, type SqliteFile } from "@coterie/service-kit/internal/disk";
import { byNumber } from "../../core/collections.ts";
import { DiskSorted, type Shelf } from "./disk-sorted.ts";
import { lastNumberOf } from "./sort-keys.ts";

/** A stored file may lack this table. */
export const blobRowsSchema: string =
  "CREATE TABLE IF NOT EXISTS blobs (id INTEGER PRIMARY KEY, record BLOB);";

/** Throws `QueueCorruptError`. */
export function readBlob(file: SqliteFile, number: number, checksum: number): Buffer {
  const record = bufferOf(file.get("SELECT record FROM blobs WHERE id = ?", number)?.record);
  if (record && record.length > 0 && crc32(record) === checksum) return record;
  throw file.damaged(`part ${number} of the history is missing or has changed`);
}

/** The blobs of the history by their numbers. Each has a row, and the index has the row's checksum. */
export class DiskBlobs extends DiskSorted<number, Buffer> {
  /** The size of the blobs that are not on disk. */
  unwrittenBytes = 0;
  /** The size of the rows that were written since the last commit. */
  writtenBytes = 0;

  constructor(shelf: Shelf) {
    const { file } = shelf.ranges;
    super(shelf, "blobs", {
      compare: byNumber,
      fieldsOf: (number) => [number],
      write: (number, blob) => {
        this.unwrittenBytes -= blob.length;
        this.writtenBytes += blob.length;
        file.run("INSERT INTO blobs VALUES (?, ?)", number, blob);
        return crc32(blob);
      },
      keyOf: lastNumberOf,
      valueOf: (number, checksum, from) => readBlob(from, number, checksum),
      removed: (number) => {
        if (file.run("DELETE FROM blobs WHERE id = ?", number) !== 1)
          throw file.damaged(`part ${number} of the history is missing`);
      },
    });
  }

  /** About how many of the blobs in memory have this size; at least 1. */
  countWithin(bytes: number): number {
    return Math.max(1, Math.floor((bytes * this.inMemory.size) / (this.unwrittenBytes + 1)));
  }

  override set(number: number, blob: Buffer): boolean {
    this.unwrittenBytes += blob.length - (this.inMemory.get(number)?.length ?? 0);
    return super.set(number, blob);
  }

  override delete(number: number): boolean {
    this.unwrittenBytes -= this.inMemory.get(number)?.length ?? 0;
    return super.delete(number);
  }
}
