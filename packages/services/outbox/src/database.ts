// What the outbox needs from SQLite and PostgreSQL.
export type Rows = readonly Readonly<Record<string, unknown>>[];

/** A statement with a `?` for each value. */
export type Statement = readonly [sql: string, values: readonly unknown[]];

/** What differs between the databases. */
export interface Dialect {
  /** The database's clock, in milliseconds since 1970. All relays use this one clock. */
  readonly now: string;
  readonly idType: string;
  readonly bytesType: string;
  /** A random text. */
  readonly random: string;
}

export interface Database {
  /** Runs one statement. */
  query(statement: Statement, timeoutMs: number): Promise<Rows>;
  /** Commits a statement without values, while no other relay does. Undefined if the database is busy. */
  write(sql: string, timeoutMs: number): Promise<Rows | undefined>;
  /** A text as an expression that cannot be mistaken for SQL. */
  text(value: string): string;
  /** Whether the application has an open transaction on the connection that the relay shares. */
  isInUse?(): boolean;
  /** Lets the event loop run. Only a database whose statements block it has this method. Its rows commit in the order of their ids. */
  pause?(): Promise<void>;
}
