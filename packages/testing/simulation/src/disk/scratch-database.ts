import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Random } from "@coterie/node-kit";
import type { StateDatabase } from "@coterie/ports";

/** The database itself, or its write-ahead log. */
export type Ending = "" | "-wal";

const inUse: Set<ScratchDatabase> = new Set();
let buffer: Buffer = Buffer.alloc(0);

function removeAll(): void {
  for (const database of inUse) database.remove();
}

function createFolder(): string {
  try {
    // SQLite's real syncs take no time in Linux's file system in memory.
    return mkdtempSync("/dev/shm/coterie-world-");
  } catch {
    return mkdtempSync(join(tmpdir(), "coterie-world-"));
  }
}

/** A database in a temporary folder, because `node:sqlite` can only use real files. */
export class ScratchDatabase {
  readonly #folder: string = createFolder();
  readonly #path: string = join(this.#folder, "database");
  readonly #connections: Set<StateDatabase> = new Set();

  constructor() {
    if (inUse.size === 0) process.on("exit", removeAll);
    inUse.add(this);
  }

  get isConnected(): boolean {
    return this.#connections.size > 0;
  }

  connect(random: Random): StateDatabase {
    const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
    const uri = `${pathToFileURL(this.#path).href}?vfs=unix-excl`;
    const connection = new DatabaseSync(process.platform === "win32" ? this.#path : uri);
    this.#connections.add(connection);
    connection.function("random", () => random.uint32());
    // The simulated disk would not notice these checkpoints.
    connection.exec("PRAGMA wal_autocheckpoint = 0");
    return connection;
  }

  /** Returns false if the connection was closed before. */
  disconnect(connection: StateDatabase): boolean {
    if (!this.#connections.delete(connection)) return false;
    connection.close();
    return true;
  }

  has(ending: Ending): boolean {
    return existsSync(this.#path + ending);
  }

  /** The bytes are valid until the next read of any database. */
  read(ending: Ending): Uint8Array {
    const fd = openSync(this.#path + ending, "r");
    try {
      for (let length = 0; ;) {
        if (length === buffer.length) buffer = Buffer.concat([buffer], 2 * length + 65_536);
        const count = readSync(fd, buffer, length, buffer.length - length, length);
        if (count === 0) return new Uint8Array(buffer.buffer, buffer.byteOffset, length);
        length += count;
      }
    } finally {
      closeSync(fd);
    }
  }

  create(ending: Ending, bytes: Uint8Array): void {
    writeFileSync(this.#path + ending, bytes);
  }

  overwrite(ending: Ending, position: number, bytes: Uint8Array): void {
    const fd = openSync(this.#path + ending, "r+");
    try {
      writeSync(fd, bytes, 0, bytes.length, position);
    } finally {
      closeSync(fd);
    }
  }

  /** Also closes the connections. */
  remove(): void {
    for (const connection of this.#connections) this.disconnect(connection);
    rmSync(this.#folder, { recursive: true, force: true });
    inUse.delete(this);
    if (inUse.size > 0) return;
    process.off("exit", removeAll);
    buffer = Buffer.alloc(0);
  }
}
