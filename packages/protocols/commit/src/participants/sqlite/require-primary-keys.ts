import type { SqliteDatabase } from "./sqlite-database.ts";

/** Adds triggers that reject changes to rows without a primary key, because SQLite's sessions do not record them. */
export function requirePrimaryKeys(database: SqliteDatabase): void {
  const tables = database
    .prepare(
      `SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT LIKE 'sqlite_%'
       AND name NOT IN ('coterie_promises', 'coterie_commits', 'coterie_last_vote')`,
    )
    .all();
  for (const { name } of tables) {
    const keys = database.prepare("SELECT name FROM pragma_table_info(?) WHERE pk > 0").all(name);
    const hasNone = keys.map((key) => `NEW.${quoted(key.name)} IS NULL`).join(" OR ");
    for (const event of ["INSERT", "UPDATE", "DELETE"]) {
      const trigger = quoted(`coterie ${event} ${name}`);
      database.exec(`DROP TRIGGER IF EXISTS temp.${trigger}`);
      if (event === "DELETE" && keys.length > 0) continue;
      const when = keys.length > 0 ? `WHEN ${hasNone}` : "";
      database.exec(
        `CREATE TEMP TRIGGER ${trigger} AFTER ${event} ON main.${quoted(name)} ${when}
         BEGIN SELECT RAISE(ABORT, 'a row without a primary key cannot take part in a transaction over several participants'); END`,
      );
    }
  }
}

/** Quotes an identifier for SQL. */
export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
