// Reads the changesets of SQLite's session extension. The format is described at the top of `sqlite3session.c`.
// Only Node.js runs this code. It reaches `Buffer` through `globalThis`, so that bundlers for browsers add no substitute.
import type { Connection } from "../connection.ts";
import type { Cell } from "./cells.ts";
import type { RowChange } from "./replay.ts";

export interface ChangesetTable {
  readonly name: string;
  readonly width: number;
  /** The positions of the primary key's columns. */
  readonly key: readonly number[];
  readonly rows: RowChange[];
}

const marks = { table: 0x54, insert: 18, delete: 9 } as const;
const types = { absent: 0, integer: 1, real: 2, text: 3, null: 5 } as const;

export function readChangeset(connection: Connection, changeset: Uint8Array): ChangesetTable[] {
  const bytes = globalThis.Buffer.from(changeset.buffer, changeset.byteOffset, changeset.length);
  const encoding: string = connection.value("PRAGMA encoding");
  const tables: ChangesetTable[] = [];
  let at = 0;
  const take = (size: number): Buffer => {
    at += size;
    return bytes.subarray(at - size, at);
  };
  const varint = (): number => {
    let value = 0;
    do value = value * 128 + (bytes[at]! & 127);
    while (bytes[at++]! > 127);
    return value;
  };
  const cell = (): Cell | undefined => {
    const type = bytes[at++];
    if (type === types.absent) return undefined;
    if (type === types.null) return null;
    if (type === types.integer) return take(8).readBigInt64BE();
    if (type === types.real) return take(8).readDoubleBE();
    const content = take(varint());
    return type === types.text ? encoded(content, encoding).toString("hex").toUpperCase() : content;
  };
  while (at < bytes.length) {
    const mark = bytes[at++];
    if (mark === marks.table) {
      const isKey = [...take(varint())];
      const end = bytes.indexOf(0, at);
      if (end < 0) throw new Error("The recorded changes are damaged.");
      const name = take(end + 1 - at).subarray(0, -1);
      const key = isKey.flatMap((place, i) => (place ? [i] : []));
      tables.push({ name: name.toString(), width: isKey.length, key, rows: [] });
      continue;
    }
    // Skips the flag for changes by triggers.
    at++;
    const { width, rows } = tables.at(-1)!;
    const before = mark === marks.insert ? undefined : Array.from({ length: width }, cell);
    const after = mark === marks.delete ? undefined : Array.from({ length: width }, cell);
    rows.push({ before, after });
  }
  return tables;
}

/** A changeset has its texts in UTF-8, and a cell in the database's encoding. */
function encoded(text: Buffer, encoding: string): Buffer {
  if (encoding === "UTF-8") return text;
  const wide = globalThis.Buffer.from(text.toString(), "utf16le");
  return encoding === "UTF-16be" ? wide.swap16() : wide;
}
