/** The methods of `node:sqlite`'s `DatabaseSync` that are used. */
export interface SqliteDatabase {
  exec(sql: string): void;
  prepare(sql: string): SqliteStatement;
  createSession(options?: { db?: string; table?: string }): { changeset(): Uint8Array; close(): void };
  applyChangeset(changeset: Uint8Array, options: { onConflict: (kind: number) => number }): boolean;
}

export interface SqliteStatement {
  /** The prepared statement, which is the first statement of the given text. */
  readonly sourceSQL?: string;
  // biome-ignore lint/suspicious/noExplicitAny: rows are whatever was asked for, as in Node's own types.
  all(...values: any[]): any[];
}
