import type { StateDisk, StateReader, StateWriter } from "@coterie/ports";
import { readerErrorOf } from "./sqlite-errors.ts";
import { SqliteFile } from "./sqlite-file.ts";

const chunkBytes = 262_144;
/** A copy is synced in parts, because one long sync also delays the syncs of the journal on many file systems. */
const unsyncedBytesMax = 16 * 2 ** 20;
/** SQLite locks these bytes of a file and stores nothing there. Windows does not let others read them. */
const locked = { at: 2 ** 30, bytes: 512 };

/**
 * Copies the bytes of an SQLite file while it is in use. Changes go to the write-ahead log, and only a checkpoint moves them into
 * the file. A checkpoint never moves changes that an open reader does not see. So after a complete checkpoint, a new reader
 * keeps the file unchanged.
 */
export class FileCopies {
  readonly #file: SqliteFile;
  /** Stays open as long as the connection, because closing any descriptor of a file releases the process's POSIX locks on it. */
  #descriptor: StateReader | undefined;
  #readers: readonly SqliteFile[] = [];

  constructor(file: SqliteFile) {
    this.#file = file;
  }

  /**
   * Commits the open transaction, and returns the bytes of the file as of now. Returns undefined if a reader holds back the
   * checkpoint, or if most of the file is unused.
   */
  begin(): { readonly chunks: AsyncIterable<Uint8Array>; readonly bytes: number } | undefined {
    const file = this.#file;
    const pragma = (name: string): number => Number(file.get(`PRAGMA ${name}`)![name]);
    const pages = pragma("page_count");
    if (pragma("freelist_count") > pages / 2) return undefined;
    file.exec("COMMIT");
    const { busy, log, checkpointed } = file.get("PRAGMA wal_checkpoint(PASSIVE)")!;
    file.exec("BEGIN");
    if (busy !== 0 || log !== checkpointed) return undefined;
    const bytes = pages * pragma("page_size");
    file.demandInPlace();
    try {
      this.#descriptor ??= SqliteFile.diskOf(file).openReader(file.path);
    } catch (error) {
      throw readerErrorOf(error);
    }
    const reader = file.reader();
    this.#readers = [...this.#readers.filter(({ isOpen }) => isOpen), reader];
    return { chunks: this.#read(this.#descriptor, reader, bytes), bytes };
  }

  async *#read(descriptor: StateReader, reader: SqliteFile, bytes: number): AsyncIterable<Uint8Array> {
    try {
      for (let at = 0; at < bytes;) {
        const chunk = Buffer.alloc(Math.min(chunkBytes, bytes - at));
        for (let filled = at === locked.at ? locked.bytes : 0; filled < chunk.length;) {
          const bytesRead = await descriptor.read(at + filled, chunk.subarray(filled));
          if (bytesRead === 0) throw reader.damaged("it is cut off");
          filled += bytesRead;
        }
        at += chunk.length;
        yield chunk;
      }
    } finally {
      reader.close();
      this.release();
    }
  }

  /** Called after the connection was closed. Copies that are being read continue. */
  release(): void {
    if (this.#file.isOpen || this.#readers.some(({ isOpen }) => isOpen)) return;
    this.#descriptor?.close();
    this.#descriptor = undefined;
  }
}

/** Opens a file that syncs itself in parts. The caller syncs the last part. */
export async function openCopy(disk: StateDisk, path: string): Promise<StateWriter> {
  const file = await disk.openWriter(path);
  let unsynced = 0;
  // One part is synced while the next part is written. The next sync or `close` reports a failure.
  let syncing = Promise.resolve();
  return {
    async write(chunk) {
      await file.write(chunk);
      unsynced += chunk.length;
      if (unsynced < unsyncedBytesMax) return;
      unsynced = 0;
      await syncing;
      syncing = file.sync();
      syncing.catch(() => {});
    },
    sync: () => syncing.then(() => file.sync()),
    close: () => syncing.finally(() => file.close()),
  };
}

/** Writes a copy to a file. The caller syncs the file. */
export async function writeCopy(
  disk: StateDisk,
  path: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const file = await openCopy(disk, path);
  try {
    for await (const chunk of chunks) await file.write(chunk);
  } finally {
    await file.close();
  }
}

/** Writes a file's bytes again. The system considers pages clean after their sync has failed, so a later sync would skip them. */
export async function rewrite(disk: StateDisk, path: string): Promise<void> {
  const reader = disk.openReader(path);
  async function* chunks(): AsyncIterable<Uint8Array> {
    const chunk = new Uint8Array(chunkBytes);
    for (let at = 0; ;) {
      const count = await reader.read(at, chunk);
      if (count === 0) return;
      at += count;
      yield chunk.subarray(0, count);
    }
  }
  await writeCopy(disk, path, chunks()).finally(() => reader.close());
}
