/**
 * A folder of files. Paths are relative to the disk's root, with `/` between names; `..` and absolute paths are rejected. There
 * are implementations for the real file system, for memory, and for the faulty disk of a simulation.
 *
 * Durability: written bytes are durable once `DiskFile.sync` has resolved. The creation, renaming or removal of a file is
 * durable once `syncFolder` of its folder has resolved. Before that, a crash may lose all or part of the change.
 */
export interface Disk {
  /** Opens a file for reading and writing. With `create`, creates it if it does not exist. */
  open(path: string, options?: { readonly create?: boolean }): Promise<DiskFile>;
  /** The sorted names of the files and folders in a folder. Empty if the folder does not exist. */
  list(folder: string): Promise<readonly string[]>;
  /** Creates a folder and its parents, unless they exist. Durable when it resolves. */
  createFolder(folder: string): Promise<void>;
  /** Renames a file and replaces `to` if it exists. Atomic; durable once the folder is synced. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, if it exists. Durable once the folder is synced. */
  remove(path: string): Promise<void>;
  /** Makes the names in a folder durable. */
  syncFolder(folder: string): Promise<void>;
  /** @internal The free space of the file system, regardless of quotas. Without it, a journal reserves all its space ahead. */
  freeBytes?(): Promise<number>;
}

/** An open file. Calls take effect in the order in which they were made, even if they are not awaited. */
export interface DiskFile extends AsyncDisposable {
  readonly path: string;
  /** The size of the file in bytes. */
  size(): Promise<number>;
  /**
   * Reads up to `length` bytes at `position`; fewer only at the end of the file. The disk may read into `into`, a buffer of
   * at least that length, and return a view of it.
   */
  read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array>;
  /** Reads synchronously, for instance for state machines. Sees all writes that have resolved. Not all disks support this. */
  readNow?(position: number, length: number): Uint8Array;
  /**
   * Writes all chunks, one after the other, starting at `position`. Extends the file if necessary. Do not change the chunks or
   * their list until the call has ended.
   */
  write(position: number, chunks: readonly Uint8Array[]): Promise<void>;
  /** Shortens the file to `length` bytes, or extends it with zeros. */
  truncate(length: number): Promise<void>;
  /** Makes all earlier writes durable (fdatasync). Never retry after a rejection: the data may be lost. */
  sync(): Promise<void>;
  close(): Promise<void>;
}
