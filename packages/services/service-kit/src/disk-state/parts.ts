import { crc32 } from "@coterie/storage";
import { type Bytes, bufferOf, type Row, type SqliteFile } from "./sqlite-file.ts";

export const partsSchema: string =
  "CREATE TABLE parts (name BLOB PRIMARY KEY, checksum INTEGER, value BLOB) WITHOUT ROWID;";

export interface Part {
  readonly name: Bytes;
  readonly checksum: number;
  readonly value: Buffer;
}

const rowsInPage = 256;
/** The name of the root, which sorts before all other names. */
const rootName = "\0";

const blobOf = (name: Bytes): Buffer => Buffer.from(name, "latin1");
const checksumOf = (name: Buffer, value: Uint8Array): number => crc32(value, crc32(name, name.length));

/**
 * The small values that a member reads once, when it opens the file: leases, sessions and counters. Each row has a checksum. The
 * root is a row that contains the sum of the other rows' checksums, so a lost or outdated row is noticed too.
 */
export class Parts {
  readonly #file: SqliteFile;
  #sum = 0;
  /** The checksum of the root as it was last read or written. */
  #rootChecksum = 0;
  /** The running scans. `sum` covers the rows up to `name`. */
  readonly #scans: Set<{ name: Bytes; sum: number }> = new Set();

  constructor(file: SqliteFile) {
    this.#file = file;
  }

  /** Reads the root's value. */
  open(): Uint8Array {
    const { checksum, value } = this.#root();
    this.#rootChecksum = checksum;
    this.#sum = value.readUInt32LE(0);
    return value.subarray(4);
  }

  #root(): Part {
    return this.#verified(this.#file.get("SELECT * FROM parts WHERE name = ?", blobOf(rootName)) ?? {});
  }

  #verified(row: Row): Part {
    const [name, value] = [bufferOf(row.name), bufferOf(row.value)];
    if (!name || !value || checksumOf(name, value) !== row.checksum)
      throw this.#file.damaged("a row of the table parts is missing or has changed");
    return { name: name.toString("latin1"), checksum: row.checksum, value };
  }

  /** Writes the root. Must be the last write of each transaction. */
  seal(root: Uint8Array): void {
    const value = Buffer.allocUnsafe(4 + root.length);
    value.writeUInt32LE(this.#sum);
    value.set(root, 4);
    this.#rootChecksum = this.#write(blobOf(rootName), value);
  }

  #write(name: Buffer, value: Uint8Array): number {
    const checksum = checksumOf(name, value);
    // node:sqlite may bind an empty array as NULL.
    this.#file.run("INSERT OR REPLACE INTO parts VALUES (?, ?, coalesce(?, x''))", name, checksum, value);
    return checksum;
  }

  /** Sets a row, or removes the row if `value` is null. */
  set(name: Bytes, value: Uint8Array | null): void {
    const blob = blobOf(name);
    let change = -Number(this.#file.get("SELECT checksum FROM parts WHERE name = ?", blob)?.checksum ?? 0);
    if (value === null) this.#file.run("DELETE FROM parts WHERE name = ?", blob);
    else change += this.#write(blob, value);
    this.#sum = (this.#sum + change) >>> 0;
    for (const scan of this.#scans) if (name <= scan.name) scan.sum = (scan.sum + change) >>> 0;
  }

  /** Reads all rows in pages, while rows may be changed. Only the end of the scan shows that the rows are complete. */
  *scan(): Iterable<readonly Part[]> {
    const scan = { name: rootName, sum: 0 };
    this.#scans.add(scan);
    try {
      for (;;) {
        const sql = `SELECT * FROM parts WHERE name > ? ORDER BY name LIMIT ${rowsInPage}`;
        const rows = this.#file.all(sql, blobOf(scan.name)).map((row) => this.#verified(row));
        if (rows.length === 0) break;
        for (const { name, checksum } of rows) {
          if (name <= scan.name) throw this.#file.damaged("the rows of the table parts are out of order");
          scan.name = name;
          scan.sum = (scan.sum + checksum) >>> 0;
        }
        yield rows;
      }
      if (scan.sum !== this.#sum || this.#root().checksum !== this.#rootChecksum)
        throw this.#file.damaged("a row of the table parts is missing or outdated");
    } finally {
      this.#scans.delete(scan);
    }
  }
}
