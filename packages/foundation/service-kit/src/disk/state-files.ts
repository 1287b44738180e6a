import { dirname } from "node:path";
import type { StateDisk } from "@coterie/host";
import type { LogStatus } from "@coterie/log-engine";
import type { FileTransfer, ReplicaChanges, ReplicaRecords } from "@coterie/state-machine";
import { syncedCheckpoints } from "./checkpoint-thread.ts";
import { FileCopies, rewrite, writeCopy } from "./file-copies.ts";
import { LazyCommits, type OpenState } from "./lazy-commits.ts";
import { realStateDisk } from "./real-state-disk.ts";
import { type FileErrors, SqliteFile } from "./sqlite-file.ts";

/** The endings of the files that belong to one database. */
const fileEndings = ["", "-wal", "-shm"] as const;
/** 16 MiB. The pages of a transaction fit into this cache, so that SQLite writes each of them once. */
const cacheSize = "PRAGMA cache_size = -16384";

/** How a service lays out its state in an SQLite file. */
export interface StateFormat<Opened extends OpenState> {
  readonly errors: FileErrors;
  /** Reads the root of a file, or creates and stores the tables if `isNew` is set. A transaction is open. */
  open(file: SqliteFile, isNew: boolean): Opened;
  /** Copies a file of an earlier format, which has no table `parts`, into a new state. Yields between short steps. */
  migrate?(file: SqliteFile, into: Opened): Generator<void, ReplicaRecords>;
}

/** What a service does when members send each other the file. */
export interface TransferSteps<Opened extends OpenState> {
  /** Names the service and the version of its file format. */
  readonly format: string;
  /** Writes the changes that the last `store` has left in memory. */
  flush?(opened: Opened): void;
  /** Reads and checks the whole file in short steps. */
  verify(opened: Opened): Iterable<unknown>;
  /** Called when a received file has replaced the state. Returns the file's records. */
  installed(opened: Opened): ReplicaRecords;
}

/**
 * The files of a state machine on disk, through all steps that must survive a crash. A transaction contains whole batches of
 * commands. Only `sync` makes SQLite's write-ahead log durable; commands can be applied in the meantime.
 */
export class StateFiles<Opened extends OpenState> {
  readonly path: string;
  readonly disk: StateDisk;
  readonly #format: StateFormat<Opened>;
  readonly #newPath: string;
  /** A new state that is complete. If it exists after a crash, it replaces the state. */
  readonly #readyPath: string;
  /** The state that `clear` has replaced last. It is kept for the operator, and never read. */
  readonly #oldPath: string;
  /** A marker file that exists while the state is being deleted. */
  readonly #leavingPath: string;
  #opened: Opened | undefined;
  #copies: FileCopies | undefined;
  /** Created on first use, because a service may also commit each batch itself. */
  #commits: LazyCommits | undefined;
  #damaged: (error: Error) => void = () => {};

  constructor(path: string, format: StateFormat<Opened>, disk: StateDisk = realStateDisk) {
    this.disk = disk;
    this.path = path;
    this.#format = format;
    this.#newPath = `${path}.new`;
    this.#readyPath = `${path}.ready`;
    this.#oldPath = `${path}.old`;
    this.#leavingPath = `${path}.leaving`;
  }

  /** The state that was opened last. `restore` and `clear` replace it. */
  get opened(): Opened | undefined {
    return this.#opened;
  }

  async open(damaged: (error: Error) => void = () => {}): Promise<Opened> {
    this.#damaged = damaged;
    await this.disk.createFolder(dirname(this.path));
    if (this.disk.stat(this.#readyPath)) await this.#useReady();
    // An interrupted restore or migration may have left this file behind. It had no effect.
    await this.#removeFiles(this.#newPath);
    const log = `${this.path}-wal`;
    const hasCrashed = this.disk.stat(log) !== undefined;
    const opened = await this.#openFile();
    // The last process may have stopped at a failed sync. SQLite ignores all commits behind a gap in its log.
    if (hasCrashed && this.disk.stat(log)) await rewrite(this.disk, log);
    await this.#syncFolder();
    return opened;
  }

  async #openFile(): Promise<Opened> {
    const { errors, migrate } = this.#format;
    const file = await SqliteFile.open(this.path, errors, this.disk);
    try {
      const tables = file.all("SELECT name FROM sqlite_schema WHERE type = 'table'").map(({ name }) => name);
      if (migrate && tables.length > 0 && !tables.includes("parts"))
        return await this.#migrate(file, (into) => migrate(file, into));
      this.#opened = this.#begin(file, tables.length === 0);
    } catch (error) {
      file.close();
      throw error;
    }
    file.onDamage = (error) => this.#damaged(error);
    this.#copies = new FileCopies(file);
    this.#commits = undefined;
    return this.#opened;
  }

  #begin(file: SqliteFile, isNew: boolean): Opened {
    file.exec(`PRAGMA journal_mode = WAL; ${syncedCheckpoints}; ${cacheSize}; BEGIN`);
    return this.#format.open(file, isNew);
  }

  async #migrate(file: SqliteFile, copy: (into: Opened) => Generator<void, ReplicaRecords>): Promise<Opened> {
    await this.#writeNew(async (into) => {
      const steps = copy(into);
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        await this.disk.pause();
      }
    });
    // Closing moves the write-ahead log into the file, so a crash before the rename leaves the complete old state.
    file.close();
    return this.#useNew();
  }

  /** Writes a new file next to the current file. `fill` returns the records. */
  async #writeNew(fill: (into: Opened) => Promise<ReplicaRecords>): Promise<void> {
    await this.#removeFiles(this.#newPath);
    const file = await SqliteFile.open(this.#newPath, this.#format.errors, this.disk);
    try {
      // After a crash or an error, the file is deleted. So it needs no journal, and its pages are written only once.
      file.exec(`PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; ${cacheSize}; BEGIN`);
      const made = this.#format.open(file, true);
      made.store(await fill(made));
      file.exec("COMMIT; PRAGMA journal_mode = WAL");
    } catch (error) {
      file.close();
      await this.#removeFiles(this.#newPath);
      throw error;
    }
    file.close();
    await this.disk.syncFile(this.#newPath);
  }

  async #useNew(): Promise<Opened> {
    this.#opened?.file.close();
    this.#copies?.release();
    await this.disk.rename(this.#newPath, this.#readyPath);
    await this.#useReady();
    return this.#openFile();
  }

  async #useReady(): Promise<void> {
    // The old state is incomplete without its write-ahead log, so the next start must find the new state.
    await this.#syncFolder();
    // That log remains if the file is damaged or a snapshot is being read. SQLite would apply it to the new file.
    await this.#removeFiles(this.path, fileEndings.slice(1));
    await this.#syncFolder();
    await this.disk.rename(this.#readyPath, this.path);
    await this.#syncFolder();
  }

  /** Call this before a command changes the state, if you use `store`. Returns the state. */
  applying(): Opened {
    this.#lazy.isApplying = true;
    return this.#opened!;
  }

  /** The value for `OnDiskStateMachine.store`. Commits only once enough has changed, and does checkpoints in another thread. */
  store(changes: ReplicaChanges): void | Promise<void> {
    return this.#lazy.store(changes);
  }

  /** Commits everything that was passed to `store`. Call this before you open a reader. */
  commit(): void {
    this.#commits?.commit();
  }

  /** Whether `store` covers all applied commands, and `commit` is possible. */
  get isStored(): boolean {
    return this.#opened?.file.isOpen === true && !this.#opened.file.isDamaged && !this.#commits?.isApplying;
  }

  get #lazy(): LazyCommits {
    this.#commits ??= new LazyCommits(this.#opened!);
    return this.#commits;
  }

  async sync(): Promise<void> {
    const { file } = this.#opened!;
    if (file.isOpen) {
      file.demandInPlace();
      this.commit();
    }
    try {
      await this.disk.syncFile(`${this.path}-wal`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      // A restore may have replaced the file in the meantime. The new file is already durable.
      if (file.isOpen)
        throw file.damaged("its write-ahead log was deleted while the node was running", error);
    }
  }

  /** Lets `fill` write a new file, which then replaces the state durably. `fill` may call `store` to commit its work in parts. */
  async restore(fill: (into: Opened) => Promise<unknown>, records: ReplicaRecords): Promise<Opened> {
    await this.#writeNew((into) => fill(into).then(() => records));
    return this.#useNew();
  }

  /** The value for `OnDiskStateMachine.fileTransfer`. */
  transfer(steps: TransferSteps<Opened>): FileTransfer {
    return {
      format: steps.format,
      copy: () => {
        this.commit();
        steps.flush?.(this.#opened!);
        return this.#copies!.begin();
      },
      install: async (chunks, signal) => {
        await this.#removeFiles(this.#newPath);
        try {
          await writeCopy(this.disk, this.#newPath, chunks);
          await this.#verifyNew(steps, signal);
        } catch (error) {
          await this.#removeFiles(this.#newPath);
          throw error;
        }
        await this.disk.syncFile(this.#newPath);
        return steps.installed(await this.#useNew());
      },
    };
  }

  async #verifyNew(steps: TransferSteps<Opened>, signal: AbortSignal | undefined): Promise<void> {
    const file = await SqliteFile.open(this.#newPath, this.#format.errors, this.disk);
    try {
      for (const _ of steps.verify(this.#begin(file, false))) {
        await this.disk.pause();
        signal?.throwIfAborted();
      }
    } finally {
      file.close();
    }
  }

  /** Replaces the state with an empty one. */
  async clear(): Promise<Opened> {
    this.close();
    await this.#removeFiles(this.#oldPath);
    for (const ending of fileEndings)
      if (this.disk.stat(this.path + ending))
        await this.disk.rename(this.path + ending, this.#oldPath + ending);
    await this.#syncFolder();
    const opened = await this.#openFile();
    await this.#syncFolder();
    return opened;
  }

  /** Discards commands that were applied after the last `store`, and then also the batches of their transaction. */
  close(): void {
    try {
      this.commit();
    } catch {
      // The log still has these commands.
    }
    this.#opened?.closeReaders();
    this.#opened?.file.close();
    this.#copies?.release();
  }

  /** Deletes the log, then the state. The marker file tells `openWith` that a crash may have left the state without its log. */
  async destroy(destroyLog: () => Promise<void>): Promise<void> {
    await (await this.disk.openWriter(this.#leavingPath)).close();
    await this.#syncFolder();
    await destroyLog();
    await this.#remove();
    await this.#removeMarker();
  }

  async #remove(): Promise<void> {
    await this.#removeFiles(this.path);
    await this.#removeFiles(this.#oldPath);
    await this.#syncFolder();
  }

  async #removeFiles(path: string, endings: readonly string[] = fileEndings): Promise<void> {
    for (const ending of endings) await this.disk.remove(path + ending);
  }

  #syncFolder(): Promise<void> {
    return this.disk.syncFolder(dirname(this.path));
  }

  #removeMarker(): Promise<void> {
    return this.disk.remove(this.#leavingPath);
  }

  /** Opens the log with this state. If an interrupted `destroy` deleted only the log, deletes the state and opens a new log. */
  async openWith<Log extends AsyncDisposable & { status(): LogStatus }>(
    openLog: () => Promise<Log>,
  ): Promise<Log> {
    if (!this.disk.stat(this.#leavingPath)) return openLog();
    let log: Log | undefined = await openLog().catch(() => undefined);
    if (log === undefined || log.status().isRepairing) {
      await log?.[Symbol.asyncDispose]();
      await this.#remove();
      log = await openLog();
    }
    await this.#removeFiles(this.#oldPath);
    await this.#removeMarker();
    return log;
  }
}
