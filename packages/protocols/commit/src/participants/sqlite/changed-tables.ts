import type { SqliteDatabase } from "./sqlite-database.ts";

/** A column's name in lower case, its type affinity, and its position in the primary key, or 0. */
type Column = readonly [name: string, affinity: string, key: number];

export interface Table {
  /** The columns that changesets contain, which excludes generated ones. A missing table has none. */
  readonly columns: readonly Column[];
  /** The statement that creates the table. */
  readonly sql: string;
}

/** The bytes that mark the parts of a changeset. */
const marks = { table: 0x54, update: 23, integer: 1, real: 2, text: 3, blob: 4 } as const;
const decoder = new TextDecoder();

/** Returns the tables of a changeset, each with its columns' positions in the primary key. */
export function changedTables(changes: Uint8Array): Map<string, Uint8Array> {
  const tables = new Map<string, Uint8Array>();
  let [at, width] = [0, 0];
  const varint = (): number => {
    let value = 0;
    do value = value * 128 + (changes[at]! & 127);
    while (changes[at++]! > 127);
    return value;
  };
  while (at < changes.length) {
    const mark = changes[at++];
    if (mark === marks.table) {
      width = varint();
      const end = changes.indexOf(0, at + width);
      if (end < 0) throw new Error("The prepared changes are damaged.");
      tables.set(decoder.decode(changes.subarray(at + width, end)), changes.subarray(at, at + width));
      at = end + 1;
      continue;
    }
    // Skips the flag for changes by triggers. An update has the old and the new row.
    at++;
    for (let left = mark === marks.update ? 2 * width : width; left > 0; left--) {
      const type = changes[at++];
      const size = type === marks.text || type === marks.blob ? varint() : 0;
      at += type === marks.integer || type === marks.real ? 8 : size;
    }
  }
  // SQLite records the statistics of ANALYZE with a key that their table does not declare.
  tables.delete("sqlite_stat1");
  return tables;
}

export function tableOf(database: SqliteDatabase, table: string): Table {
  const [found] = database
    .prepare("SELECT sql FROM main.sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE")
    .all(table);
  const columns = database
    .prepare("SELECT lower(name) AS name, type, pk FROM pragma_table_info(?, 'main')")
    .all(table)
    .map(({ name, type, pk }): Column => [name, affinityOf(type), Number(pk)]);
  return { columns, sql: found?.sql ?? "" };
}

/** Returns whether a table's ON CONFLICT clause drops a row without an error if UNIQUE values collide. */
export function dropsRows(sql: string): boolean {
  return /UNIQUE.*CONFLICT/is.test(sql) && /\bON\s+CONFLICT\s+(?:IGNORE|REPLACE)\b/i.test(sql);
}

/** Returns whether the definition has changed, other than by `ADD COLUMN`. The rows may then have changed too. */
export function isRebuilt(now: Table, earlier: Table | undefined): boolean {
  if (earlier === undefined || earlier.sql === now.sql) return false;
  // ADD COLUMN inserts text at one place.
  let same = 0;
  while (earlier.sql[same] === now.sql[same]) same++;
  return now.columns.length === earlier.columns.length || !now.sql.endsWith(earlier.sql.slice(same));
}

/** SQLite's rules. INTEGER and NUMERIC store values alike. */
function affinityOf(type: string): string {
  if (/INT/i.test(type)) return "numeric";
  if (/CHAR|CLOB|TEXT/i.test(type)) return "text";
  if (/BLOB|^$/i.test(type)) return "blob";
  return /REAL|FLOA|DOUB/i.test(type) ? "real" : "numeric";
}

/**
 * Returns how a table no longer fits its changes, or undefined if it fits. SQLite applies values by position, and silently skips
 * a table with too few columns or another key. If a stored vote has no `earlier` columns, only `keys` describes its changes.
 */
export function misfitOf(
  { columns: now, sql }: Table,
  keys: Uint8Array,
  earlier: Table | undefined,
): string | undefined {
  if (now.length === 0) return "was dropped or renamed";
  const moved = earlier?.columns.find(
    ([name, affinity], i) => now[i]?.[0] !== name || now[i][1] !== affinity,
  );
  if (moved) return `no longer has the column ${moved[0]} with the same position and type`;
  if (earlier && dropsRows(sql) && !dropsRows(earlier.sql)) return "has a new ON CONFLICT clause";
  if (now.length < keys.length) return `has ${now.length} columns instead of ${keys.length}`;
  return now.some(([, , key], i) => key !== (keys[i] ?? 0)) ? "has another primary key" : undefined;
}
