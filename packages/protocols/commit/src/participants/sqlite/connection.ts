import { retryWhileSqliteIsLocked } from "@coterie/node-kit";
import { getOrCreate } from "../../core/maps.ts";

// biome-ignore lint/suspicious/noExplicitAny: a statement decides the types of its values and rows, as in Node's own types.
type Untyped = any;

/** The members of `node:sqlite`'s `DatabaseSync` that are used. */
export interface SqliteDatabase {
  readonly isOpen: boolean;
  readonly isTransaction: boolean;
  exec(sql: string): void;
  prepare(sql: string): SqliteStatement;
  createSession(options?: { db?: string; table?: string }): { changeset(): Uint8Array; close(): void };
  applyChangeset(changeset: Uint8Array, options: { onConflict: (kind: number) => number }): boolean;
  function(
    name: string,
    options: { varargs: boolean; useBigIntArguments: boolean },
    call: (...values: Untyped[]) => null,
  ): void;
  enableDefensive(isOn: boolean): void;
}

export interface SqliteStatement {
  /** The prepared statement, which is the first statement of the given text. */
  readonly sourceSQL?: string;
  all(...values: Untyped[]): Untyped[];
  run(...values: Untyped[]): { readonly changes: number | bigint };
  setReadBigInts(isOn: boolean): void;
  setReturnArrays(isOn: boolean): void;
  /** Without it, only garbage collection frees the statement. */
  [Symbol.dispose]?(): void;
}

/**
 * Returns what frees a statement, for `using`. SQLite visits all statements of a connection at each change of a setting, and
 * garbage collection would let thousands pile up.
 */
export function freeing(statement: SqliteStatement): Disposable {
  return { [Symbol.dispose]: () => statement[Symbol.dispose]?.() };
}

/** Quotes an identifier for SQL. */
export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** Quotes a string for SQL. */
export function literal(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** SQLite ignores the case of ASCII letters in names, and of no others. */
export function folded(name: string): string {
  return name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** Returns whether the error is SQLITE_READONLY or SQLITE_AUTH. */
export function isForbidden(error: unknown): boolean {
  const { errcode = 0 } = error as { errcode?: number };
  return errcode % 256 === 8 || errcode === 23;
}

export function isClosed(error: unknown): boolean {
  return (error as { code?: unknown }).code === "ERR_INVALID_STATE";
}

/** Runs the participant's own statements. Their results do not depend on the options of the database. */
export class Connection {
  readonly database: SqliteDatabase;
  readonly #statements: Map<string, SqliteStatement> = new Map();

  constructor(database: SqliteDatabase) {
    this.database = database;
  }

  exec(text: string): void {
    this.database.exec(text);
  }

  /** Returns each row as an array. The statement is kept, so its text must not contain the name of a user's table. */
  rows(text: string, ...values: readonly unknown[]): Untyped[][] {
    try {
      return this.#all(text, values);
    } catch (error) {
      // Closing the database has ended all statements, but the program may have opened it again.
      if (!isClosed(error)) throw error;
      this.#statements.clear();
      return this.#all(text, values);
    }
  }

  #all(text: string, values: readonly unknown[]): Untyped[][] {
    const statement = getOrCreate(this.#statements, text, () => this.prepare(text, false));
    return statement.all(...values);
  }

  /** Like `rows`, for the first column of the first row. */
  value(text: string, ...values: readonly unknown[]): Untyped {
    return this.rows(text, ...values)[0]?.[0];
  }

  /** Like `rows`, but frees the statement. */
  rowsOnce(text: string, hasBigInts: boolean, ...values: readonly unknown[]): Untyped[][] {
    const statement = this.prepare(text, hasBigInts);
    using _ = freeing(statement);
    return statement.all(...values);
  }

  /** The caller frees the statement. */
  prepare(text: string, hasBigInts = true): SqliteStatement {
    const statement = this.database.prepare(text);
    statement.setReadBigInts(hasBigInts);
    statement.setReturnArrays(true);
    return statement;
  }

  hasTable(name: string): boolean {
    return this.rows("SELECT 1 FROM main.sqlite_schema WHERE name = ?", name).length > 0;
  }

  /** Waits for the locks of other connections for as long as the database's busy timeout. */
  whenUnlocked<Value>(act: () => Value): Promise<Value> {
    return retryWhileSqliteIsLocked(this.database, act);
  }

  /** Calls `act` in a new SQLite transaction, and rolls back if it fails. Otherwise, `act` must end the transaction. */
  inTransaction<Value>(kind: "DEFERRED" | "IMMEDIATE", act: () => Value): Value {
    this.exec(`BEGIN ${kind}`);
    try {
      return act();
    } catch (error) {
      this.rollBack();
      throw error;
    }
  }

  /** Does nothing if SQLite has already rolled back. */
  rollBack(): void {
    try {
      this.exec("ROLLBACK");
    } catch {}
  }

  /** Also true for a closed database, because the outcome of its last transaction is unknown. */
  isInTransaction(): boolean {
    return !this.database.isOpen || this.database.isTransaction;
  }
}
