import { changedTables, dropsRows } from "./changed-tables.ts";
import { quoted } from "./require-primary-keys.ts";
import type { SqliteDatabase } from "./sqlite-database.ts";

/** The constants `SQLITE_CHANGESET_...` of SQLite's session extension. */
const kinds = { data: 1, notFound: 2, conflict: 3 } as const;
const actions = { omit: 0, replace: 1, abort: 2 } as const;

/** If the program has changed the same rows, the transaction's values win. */
function onConflict(kind: number): number {
  if (kind === kinds.notFound) return actions.omit;
  return kind === kinds.data || kind === kinds.conflict ? actions.replace : actions.abort;
}

/**
 * Returns whether the open transaction violates a deferred foreign key. SQLite checks them on commit and after applying a
 * changeset, so this applies an empty changeset.
 */
export function breaksForeignKeys(database: SqliteDatabase): boolean {
  let broken = false;
  const omit = (): number => {
    broken = true;
    return actions.omit;
  };
  database.applyChangeset(new Uint8Array(0), { onConflict: omit });
  return broken;
}

/** Calls `act` in a new SQLite transaction, and rolls back if it fails. Otherwise, `act` must end the transaction. */
export function inTransaction(
  database: SqliteDatabase,
  kind: "DEFERRED" | "IMMEDIATE",
  act: () => void,
): void {
  database.exec(`BEGIN ${kind}`);
  try {
    act();
  } catch (error) {
    rollBack(database);
    throw error;
  }
}

/**
 * Calls `first`, applies the recorded changes, and calls `rest`, all in one SQLite transaction. If `first` returns false or a step
 * fails, nothing is changed. The changes include the effects of triggers and foreign keys, so neither runs again. If `isStrict`
 * returns true, a row that differs from the recorded one fails the call.
 */
export function replayChanges(
  database: SqliteDatabase,
  changes: Uint8Array,
  first: () => boolean,
  rest: () => void,
  isStrict?: () => boolean,
): void {
  const [{ foreign_keys: hasForeignKeys }] = database.prepare("PRAGMA foreign_keys").all();
  // SQLite ignores this setting inside a transaction.
  database.exec("PRAGMA foreign_keys = OFF");
  try {
    inTransaction(database, "IMMEDIATE", () => {
      if (!first()) return rollBack(database);
      withoutTriggers(database, () => {
        const decide = isStrict?.() ? (): number => actions.abort : onConflict;
        if (database.applyChangeset(changes, { onConflict: decide })) return;
        const tables = [...changedTables(changes).keys()].join(" or ");
        throw new Error(
          `a row breaks a constraint of ${tables} or has changed, perhaps after a migration or because another program writes this database`,
        );
      });
      rest();
    });
  } finally {
    database.exec(`PRAGMA foreign_keys = ${hasForeignKeys}`);
  }
}

/** Returns the tables whose ON CONFLICT clause drops a row without an error if UNIQUE values collide. */
export function tablesThatDropRows(database: SqliteDatabase): string[] {
  return database
    .prepare("SELECT name, sql FROM main.sqlite_schema WHERE type = 'table' AND sql LIKE '%UNIQUE%CONFLICT%'")
    .all()
    .filter(({ sql }) => dropsRows(sql))
    .map(({ name }) => name);
}

/**
 * Applies the changes and rolls them back. SQLite applies rows in an order of its own, in which UNIQUE values may collide. So
 * the effect on each table that may drop rows is compared with the changes in `expected`. `first` runs before the changes are
 * applied, and `inspect` afterwards.
 */
export function rehearseChanges(
  database: SqliteDatabase,
  changes: Uint8Array,
  expected: ReadonlyMap<string, Uint8Array>,
  first: () => true,
  inspect: () => void,
): void {
  const effects = new Map([...expected.keys()].map((table) => [table, database.createSession({ table })]));
  try {
    replayChanges(database, changes, first, () => {
      for (const [table, effect] of effects)
        if (byteCounts(effect.changeset()) !== byteCounts(expected.get(table)!))
          throw new Error(
            `the ON CONFLICT clause of ${table} would lose a row. Use OR IGNORE or OR REPLACE in the statements instead`,
          );
      inspect();
      rollBack(database);
    });
  } finally {
    for (const effect of effects.values()) effect.close();
  }
}

/** Does not depend on the order of rows. Counts 0 and 1 together, because they mark whether a trigger has made a change. */
function byteCounts(changes: Uint8Array): string {
  const counts = new Uint32Array(256);
  for (let at = 0; at < changes.length; at++) counts[changes[at] || 1]!++;
  return counts.join();
}

/** Does nothing if SQLite has already rolled back. */
export function rollBack(database: SqliteDatabase): void {
  try {
    database.exec("ROLLBACK");
  } catch {}
}

function wholeName(name: string): RegExp {
  return new RegExp(`(?<!\\w)${name.replace(/\W/g, "\\$&")}(?!\\w)`, "i");
}

/** Must run inside a transaction, so that other connections never see a missing trigger. */
function withoutTriggers(database: SqliteDatabase, act: () => void): void {
  const schema = database
    .prepare(
      `SELECT 'main' AS home, type, name, sql, rowid AS place FROM main.sqlite_schema WHERE type <> 'index' UNION ALL
       SELECT 'temp', type, name, sql, rowid FROM temp.sqlite_schema WHERE type = 'trigger' AND name NOT LIKE 'coterie %'
       ORDER BY home, place`,
    )
    .all();
  // Changesets do not contain virtual tables, such as full-text indexes. Triggers update them, directly or through a view.
  const virtual = schema.filter(({ sql }) => /^CREATE VIRTUAL/i.test(sql));
  const indirect = virtual.length > 0 ? schema.filter(({ type }) => type === "view") : [];
  const isNeeded = (sql: string): boolean =>
    [...virtual, ...indirect].some(({ name }) => wholeName(name).test(sql));
  const triggers = schema.filter(({ type, sql }) => type === "trigger" && !isNeeded(sql));
  for (const { home, name } of triggers) database.exec(`DROP TRIGGER ${home}.${quoted(name)}`);
  act();
  for (const { home, sql } of triggers)
    database.exec(
      sql.replace(/^CREATE TRIGGER /, home === "main" ? "CREATE TRIGGER main." : "CREATE TEMP TRIGGER "),
    );
}
