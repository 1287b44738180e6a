/** The method of `mysql2/promise`'s `Pool` that is used. */
export interface MysqlPool {
  getConnection(): Promise<MysqlConnection>;
}

/** A `Pool` of `mysql2` with callbacks. */
export interface MysqlCallbackPool {
  promise(): MysqlPool;
}

/** The methods of `mysql2`'s pooled connections that are used. */
export interface MysqlConnection {
  query(
    options: { sql: string; rowsAsArray?: boolean; nestTables?: boolean },
    // biome-ignore lint/suspicious/noExplicitAny: versions of mysql2 have different types for values.
    values?: any,
  ): Promise<[result: unknown, fields: unknown]>;
  /** Returns the connection to the pool. */
  release(): void;
  /** Closes the connection. */
  destroy(): void;
}

export type Ask = (sql: string) => Promise<(string | null)[][]>;

/** Runs one of the participant's own statements. Its rows are lists of strings, whatever the pool's options are. */
export async function run(connection: MysqlConnection, sql: string): Promise<(string | null)[][]> {
  const [rows] = await connection.query({ sql, rowsAsArray: true, nestTables: false });
  if (!Array.isArray(rows)) return [];
  return rows.map((row: unknown[]) => row.map((value) => (value === null ? null : String(value))));
}

/** Returns the server's error number. Undefined if the error comes from the client or the network. */
export function errorNumberOf(error: unknown): number | undefined {
  const { errno, sqlState } = (error ?? {}) as { errno?: number; sqlState?: unknown };
  return typeof sqlState === "string" ? errno : undefined;
}

/** Aurora's readers set only the second. */
export const readOnlyVariables = "@@read_only, @@innodb_read_only";

/** Takes the values of `readOnlyVariables`. Servers give a number or a word. */
export const isReadOnly = (values: readonly (string | null)[]): boolean =>
  values.some((value) => !/^(?:0|OFF)$/.test(value ?? "0"));
