/**
 * Real SQLite on a simulated disk. SQLite works on a temporary copy of its files. After each call that may have written, the
 * changed blocks go to the platter, with the syncs that SQLite does for `synchronous = NORMAL`:
 *  - It syncs each new header of the write-ahead log, but no commit. The first sync of the log also syncs the folder.
 *  - A checkpoint syncs the log, and writes the database. If the checkpoint is complete, it then syncs the database.
 *  - The last connection that closes does a checkpoint, and removes the log.
 *  - Without a write-ahead log, a commit is atomic and durable.
 * With `synchronous = OFF`, nothing is synced. See https://sqlite.org/pragma.html#pragma_synchronous.
 */
import type { Random } from "@coterie/node-kit";
import type { StateDatabase, StateStatement } from "@coterie/ports";
import { DiskError, DiskFullError } from "@coterie/storage";
import { ScratchDatabase } from "#node/disk/scratch-database";
import { pageBytes } from "./bytes.ts";
import { ioError, type SimulatedDisk } from "./disk.ts";
import { emptyInode, folderOf, type Inode, type Platter } from "./platter.ts";
import type { Ending } from "./scratch-database.ts";

const logHeaderBytes = 32;
/** SQLite's result codes IOERR and FULL. */
const [ioCode, fullCode] = [10, 13];
/** Ends the writes of a process that has crashed at one of them. */
const crashed: Error = new Error("The process has crashed.");

/** A database, from its first connection in a process to its last. */
export class SimulatedDatabase {
  readonly file: Inode;
  #log: Inode | undefined;
  readonly #disk: SimulatedDisk;
  readonly #platter: Platter;
  readonly #path: string;
  readonly #scratch: ScratchDatabase = new ScratchDatabase();
  readonly #onRelease: () => void;
  #syncs = true;
  #hasSyncedLog = false;
  /** After a failure, the temporary copy is ahead of the platter. So all later writes fail too. */
  #failure: Error | undefined;

  constructor(disk: SimulatedDisk, path: string, onRelease: () => void) {
    this.#disk = disk;
    this.#platter = disk.machine.platter;
    this.#path = path;
    this.#onRelease = onRelease;
    this.file = this.#platter.find(path) ?? (disk.alive ? this.#platter.create(path) : emptyInode());
    // SQLite deletes the log of an empty database.
    if (this.file.live.length === 0 && disk.alive) this.#platter.remove(`${path}-wal`);
    this.#log = this.#platter.find(`${path}-wal`);
    this.#load("", this.file);
    if (this.#log) this.#load("-wal", this.#log);
  }

  #load(ending: Ending, inode: Inode): void {
    this.#scratch.create(ending, inode.live.read(0, inode.live.length));
    this.#passOnRot(ending, inode);
  }

  #passOnRot(ending: Ending, inode: Inode): void {
    inode.onRot = (position) => {
      if (this.#scratch.has(ending)) this.#scratch.overwrite(ending, position, inode.live.read(position, 1));
    };
  }

  connect(random: Random): StateDatabase {
    const connection = this.#scratch.connect(random);
    return {
      exec: (sql) => {
        connection.exec(sql);
        const level = /synchronous\s*=\s*(\w+)/i.exec(sql)?.[1];
        if (level) this.#syncs = !/^(off|0)$/i.test(level);
        this.#save(() => this.#saveCommits());
      },
      prepare: (sql) => {
        const statement = connection.prepare(sql);
        return sql.includes("wal_checkpoint") ? this.#checkpointing(statement) : statement;
      },
      close: () => {
        if (this.#scratch.disconnect(connection) && !this.#scratch.isConnected) this.#close();
      },
    };
  }

  #checkpointing(statement: StateStatement): StateStatement {
    const get = (): Readonly<Record<string, unknown>> => {
      const row = statement.get()!;
      this.#save(() => this.#saveCheckpoint(row.log === row.checkpointed));
      return row;
    };
    return { get, all: () => [get()], run: () => get() && { changes: 0 } };
  }

  #close(): void {
    try {
      // SQLite leaves the files alone if the database has been renamed or removed.
      if (!this.#log || this.#scratch.has("-wal") || this.#platter.find(this.#path) !== this.file) return;
      this.#save(() => {
        this.#saveCheckpoint(true);
        this.#step("remove", "-wal");
        this.#platter.remove(`${this.#path}-wal`);
      });
    } catch (error) {
      // SQLite keeps the log if this checkpoint fails, and reports nothing.
      if (error !== this.#failure) throw error;
    } finally {
      this.release();
    }
  }

  /** Closes the connections, without an effect on the platter. */
  release(): void {
    this.#scratch.remove();
    this.#onRelease();
  }

  #save(write: () => void): void {
    if (!this.#disk.alive) return;
    if (this.#failure) throw this.#failure;
    try {
      write();
    } catch (error) {
      if (error === crashed) return;
      if (!(error instanceof DiskError)) throw error;
      this.#failure = Object.assign(error, { errcode: error instanceof DiskFullError ? fullCode : ioCode });
      throw error;
    }
  }

  #saveCommits(): void {
    if (!this.#log) this.#saveWithoutLog();
    if (!this.#scratch.has("-wal")) return;
    if (!this.#log) {
      this.#step("create", "-wal");
      this.#log = this.#platter.create(`${this.#path}-wal`);
      this.#passOnRot("-wal", this.#log);
    }
    const bytes = this.#scratch.read("-wal");
    const header = bytes.subarray(0, logHeaderBytes);
    if (!this.#log.live.pageBeginsWith(0, header)) {
      this.#step("write", "-wal");
      this.#platter.write(this.#log, 0, [header], `${this.#path}-wal`);
      this.#sync("-wal", this.#log);
    }
    this.#write("-wal", this.#log, bytes, changedBlocks(this.#log, bytes));
  }

  #saveWithoutLog(): void {
    const bytes = this.#scratch.read("");
    const blocks = changedBlocks(this.file, bytes);
    if (blocks.length === 0) return;
    // This stands for the sync of the rollback journal, which also syncs the folder.
    this.#sync("", emptyInode());
    this.#write("", this.file, bytes, blocks);
    if (!this.#syncs) return;
    this.#platter.syncFolder(folderOf(this.#path));
    this.#platter.sync(this.file, this.#platter.mark, this.#path);
  }

  #saveCheckpoint(isComplete: boolean): void {
    if (!this.#log?.live.length) return;
    const bytes = this.#scratch.read("");
    // SQLite writes the pages of a failed checkpoint again, although they look unchanged.
    const doomed = this.file.changes.filter((change) => change.doomed && change.bytes !== undefined);
    const blocks = [...changedBlocks(this.file, bytes), ...doomed.map(({ position }) => position)];
    if (blocks.length > 0) this.#sync("-wal", this.#log);
    this.#write("", this.file, bytes, blocks);
    if (isComplete && this.file.changes.length > 0) this.#sync("", this.file);
  }

  #write(ending: Ending, inode: Inode, bytes: Uint8Array, blocks: readonly number[]): void {
    const path = this.#path + ending;
    if (blocks.length > 0) this.#step("write", ending);
    for (const at of blocks) this.#platter.write(inode, at, [bytes.subarray(at, at + pageBytes)], path);
    if (bytes.length < inode.live.length) this.#platter.truncate(inode, bytes.length, path);
  }

  #sync(ending: Ending, inode: Inode): void {
    if (!this.#syncs) return;
    this.#step("sync", ending);
    this.#platter.sync(inode, this.#platter.mark, this.#path + ending);
    if (inode !== this.#log || this.#hasSyncedLog) return;
    this.#hasSyncedLog = true;
    this.#platter.syncFolder(folderOf(this.#path));
  }

  /** SQLite's calls are synchronous, so a step can fail or crash the process, but takes no time. */
  #step(operation: string, ending: Ending): void {
    const fate = this.#disk.step(operation, this.#path + ending);
    if (!this.#disk.alive) throw crashed;
    if (fate !== "fails") return;
    if (operation !== "sync") throw ioError(operation, this.#path + ending);
    this.#platter.failingSyncs++;
  }
}

/** The positions of the blocks in which `bytes` differ from a file. */
function changedBlocks({ live }: Inode, bytes: Uint8Array): number[] {
  const blocks: number[] = [];
  for (let at = 0; at < bytes.length; at += pageBytes)
    if (!live.pageBeginsWith(at, bytes.subarray(at, at + pageBytes))) blocks.push(at);
  return blocks;
}
