type Value = number | Uint8Array | string;
type Row = Readonly<Record<string, unknown>>;

/** The methods of `node:sqlite`'s `StatementSync` that services use. */
export interface StateStatement {
  get(...values: Value[]): Row | undefined;
  all(...values: Value[]): Row[];
  run(...values: Value[]): { readonly changes: number | bigint };
}

/** The methods of `node:sqlite`'s `DatabaseSync` that services use. Its errors have SQLite's result code as `errcode`. */
export interface StateDatabase {
  /** Transactions must be committed with this method. */
  exec(sql: string): void;
  prepare(sql: string): StateStatement;
  close(): void;
}

/** Reads a file, even after it was renamed or removed. Both reads return the number of bytes, which is 0 at the end of the file. */
export interface StateReader {
  read(position: number, into: Uint8Array): Promise<number>;
  readNow(position: number, into: Uint8Array): number;
  close(): void;
}

/** Writes a file from its beginning. */
export interface StateWriter {
  write(bytes: Uint8Array): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Where services keep their state in SQLite files. Each path begins with a service's option `folder`. */
export interface StateDisk {
  /** A service commits its transaction once about this many bytes have changed. Default: 2 MiB. */
  readonly commitBytes?: number | undefined;
  /** A longer write-ahead log is moved into its database. Default: 8 MiB. */
  readonly checkpointBytes?: number | undefined;
  /** Opens or creates a database. Returns undefined if the runtime has no SQLite. */
  connect(path: string): StateDatabase | undefined;
  /** Runs `PRAGMA wal_checkpoint(PASSIVE)` in the background. Resolves with its row, or with undefined after any failure. */
  checkpoint(path: string): Promise<Row | undefined>;
  /** Undefined if there is no such file. A file that replaces another has a different `identity`, compared with `===`. */
  stat(path: string): { readonly identity: unknown; readonly size: number } | undefined;
  openReader(path: string): StateReader;
  /** Creates the file if necessary. An existing file keeps the bytes that are not overwritten. */
  openWriter(path: string): Promise<StateWriter>;
  /** Durably creates a folder and the folders above it. */
  createFolder(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Like `rename`, but no other event comes between. Without this method, files that SQLite cannot shrink in place do not shrink. */
  renameNow?(from: string, to: string): void;
  /** Does nothing if there is no such file. */
  remove(path: string): Promise<void>;
  /** Makes a file's content durable. If there is no such file, the error has the code `ENOENT`. */
  syncFile(path: string): Promise<void>;
  /** Makes the names in a folder durable. */
  syncFolder(path: string): Promise<void>;
  /** The free bytes plus the size of the folder's SQLite files. The folder may be missing. */
  availableBytes(folder: string): Promise<number>;
  /** The free bytes, and the sizes of all files below a folder by their relative paths. The folder may be missing. */
  usage?(folder: string): Promise<{
    readonly freeBytes: number;
    /** The size of the volume. */
    readonly totalBytes?: number;
    readonly files: ReadonlyMap<string, number>;
  }>;
  /** Milliseconds that also pass during synchronous work. A service reads them to divide long work into steps. */
  workTime(): number;
  /** Lets other events run between two such steps. */
  pause(): Promise<void>;
}
