import { dirname } from "node:path";
import type { LogStatus } from "@coterie/log-engine";
import type { StateDisk } from "@coterie/ports";
import {
  type FileTransfer,
  type FullDiskSteps,
  type ReplicaChanges,
  type ReplicaRecords,
  withHead,
} from "@coterie/state-machine";
import { isDamage } from "@coterie/storage";
import { syncedCheckpoints } from "./checkpoints.ts";
import { FileCopies, rewrite, writeCopy } from "./file-copies.ts";
import { shrinkable, unjournaled } from "./file-rebuild.ts";
import { Inbox } from "./inbox.ts";
import { LazyCommits, type OpenState } from "./lazy-commits.ts";
import { realStateDisk } from "./real-state-disk.ts";
import { Shrinker, type ShrinkerHost } from "./shrinker.ts";
import { Spools } from "./spools.ts";
import { withDescriptor } from "./sqlite-errors.ts";
import { type FileErrors, SqliteFile } from "./sqlite-file.ts";

/** The endings of the files that belong to one database. */
const fileEndings = ["", "-wal", "-shm"] as const;
/** The check of a received file lets the event loop run this often. */
const turnMs = 2;
/** 16 MiB. The pages of a transaction fit into this cache, so that SQLite writes each of them once. */
const cacheSize = "PRAGMA cache_size = -16384";
const setup = `PRAGMA journal_mode = WAL; ${syncedCheckpoints}; ${cacheSize}; PRAGMA temp_store = MEMORY; BEGIN`;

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
  readonly #host: (ShrinkerHost & { holdFolder?(): () => void }) | undefined;
  #releaseFolder: (() => void) | undefined;
  #shrinker: Shrinker | undefined;
  /** How often a rebuilt file has replaced the file. */
  #rebuilds = 0;
  readonly #spools: Spools;
  readonly #inbox: Inbox;

  /** With `host`, the file gives its unused space back in the background. That requires `applying` and `store`. */
  constructor(
    path: string,
    format: StateFormat<Opened>,
    disk: StateDisk = realStateDisk,
    host?: ShrinkerHost,
  ) {
    this.#host = host;
    this.#spools = new Spools(disk, path);
    this.#inbox = new Inbox(disk, path);
    this.disk = disk;
    this.path = path;
    this.#format = format;
    this.#newPath = `${path}.new`;
    this.#readyPath = `${path}.ready`;
    this.#oldPath = `${path}.old`;
    this.#leavingPath = `${path}.leaving`;
  }

  /**
   * Commits, and calls `write`, which must open one reader of the file. A receiver that uses `for await` may take any time, and the
   * write-ahead log stays bounded.
   */
  static snapshotOf<Opened extends OpenState>(
    files: StateFiles<Opened>,
    write: () => Iterable<Uint8Array>,
  ): Iterable<Uint8Array> & AsyncIterable<Uint8Array> {
    files.commit();
    return files.#spools.add(files.#opened!.file, write());
  }

  /** The state that was opened last. `restore` and `clear` replace it. */
  get opened(): Opened | undefined {
    return this.#opened;
  }

  async open(damaged: (error: Error) => void = () => {}): Promise<Opened> {
    this.#damaged = damaged;
    await this.disk.createFolder(dirname(this.path));
    if (this.disk.stat(this.#readyPath)) await this.#useReady();
    // An interrupted restore, rebuild or migration may have left this file behind. It had no effect.
    await this.#removeFiles(this.#newPath);
    await this.#spools.removeLeftovers();
    const log = `${this.path}-wal`;
    const hasCrashed = this.disk.stat(log) !== undefined;
    const opened = await this.#openFile();
    // The last process may have stopped at a failed sync. SQLite ignores all commits behind a gap in its log.
    if (hasCrashed && this.disk.stat(log)) await rewrite(this.disk, log);
    await this.#syncFolder();
    this.#startShrinker();
    return opened;
  }

  async #openFile(): Promise<Opened> {
    const { errors, migrate } = this.#format;
    const file = await SqliteFile.open(this.path, errors, this.disk);
    try {
      const tables = await this.#tablesOf(file);
      if (migrate && tables.length > 0 && !tables.includes("parts"))
        return await this.#migrate(file, (into) => migrate(file, into));
      this.#opened = this.#begin(file, tables.length === 0);
    } catch (error) {
      file.close();
      throw error;
    }
    file.onDamage = (error) => this.#damaged(error);
    const host = this.#host;
    // A late commit would overwrite the state of the next host.
    this.#releaseFolder ??= host?.holdFolder?.();
    // If a command has failed, the log stops the node first, with an error that names the entry.
    if (host?.fail)
      SqliteFile.stopOnFailure(file, (error) =>
        host.clock.wake(host.clock.now(), () => file.isOpen && host.fail?.(error)),
      );
    this.#copies = new FileCopies(file);
    this.#commits = undefined;
    this.#shrinker = undefined;
    return this.#opened;
  }

  /** Must be the first query on a file, because that query opens the write-ahead log. */
  async #tablesOf(file: SqliteFile): Promise<unknown[]> {
    const query = "SELECT name FROM sqlite_schema WHERE type = 'table'";
    return withDescriptor(this.disk, file.path, () => file.all(query).map(({ name }) => name));
  }

  #startShrinker(): void {
    this.#shrinker ??=
      this.#host &&
      new Shrinker({
        host: this.#host,
        state: this.#opened!,
        commits: this.#lazy,
        errors: this.#format.errors,
        newPath: this.#newPath,
        useRebuilt: () => this.#useRebuilt(),
      });
  }

  #useRebuilt(): void {
    const { file } = this.#opened!;
    const replace = (): void => {
      this.#rebuilds++;
      this.#copies!.release();
      this.disk.renameNow!(this.#newPath, this.path);
    };
    try {
      // The query creates the write-ahead log.
      SqliteFile.reconnect(file, replace, `${setup}; SELECT 1 FROM sqlite_schema LIMIT 1`);
    } finally {
      this.#lazy.connected();
    }
  }

  #begin(file: SqliteFile, isNew: boolean): Opened {
    file.exec(isNew ? `${shrinkable}; ${setup}` : setup);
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
      file.exec(`${unjournaled}; ${shrinkable}; ${cacheSize}; BEGIN`);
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

  async #useNew(path: string = this.#newPath): Promise<Opened> {
    this.#opened?.file.close();
    this.#copies?.release();
    await this.disk.rename(path, this.#readyPath);
    await this.#useReady();
    return this.#openFile().then((opened) => {
      this.#startShrinker();
      return opened;
    });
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
    this.#startShrinker();
    this.#shrinker?.stored();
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
    this.#commits ??= new LazyCommits(this.#opened!, this.#spools);
    return this.#commits;
  }

  async sync(): Promise<void> {
    const { file } = this.#opened!;
    const rebuilds = this.#rebuilds;
    if (file.isOpen) {
      file.demandInPlace();
      this.commit();
    }
    try {
      await this.disk.syncFile(`${this.path}-wal`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      // A restore or a rebuild may have replaced the file in the meantime. The new file is already durable.
      if (file.isOpen && rebuilds === this.#rebuilds)
        throw file.damaged("its write-ahead log was deleted while the node was running", error);
    }
  }

  /** Lets `fill` write a new file, which then replaces the state durably. `fill` may call `store` to commit its work in parts. */
  async restore(fill: (into: Opened) => Promise<unknown>, records: ReplicaRecords): Promise<Opened> {
    await this.#shrinker?.stop();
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
        const copy = this.#copies!.begin();
        if (!copy) return undefined;
        this.#commits?.checkpointed();
        return Object.assign(this.#spools.add(this.#opened!.file, copy.chunks), { bytes: copy.bytes });
      },
      inbox: this.#inbox,
      install: async (chunks, signal) => {
        const rest = (async function* () {
          yield* chunks;
        })();
        const first = (await rest.next()).value ?? new Uint8Array();
        const path = this.#inbox.pathOf(first);
        const verify = (file: string): Promise<void> => this.#verify(file, steps, signal);
        const installing = path
          ? this.#inbox.hold(path, () => this.#installReceived(path, verify))
          : this.#installBytes(withHead(first, rest), verify);
        return steps.installed(await installing.finally(() => rest.return()));
      },
    };
  }

  async #installReceived(path: string, verify: (path: string) => Promise<void>): Promise<Opened> {
    await this.#shrinker?.stop();
    if (!this.disk.stat(path)) throw new this.#format.errors.Corrupt(path, "it is missing");
    try {
      await verify(path);
    } catch (error) {
      // After a full disk or a restart, the log installs the same file again.
      if (isDamage(error)) await this.#removeFiles(path);
      throw error;
    }
    return this.#useNew(path);
  }

  /** An old snapshot may contain a received file, instead of its receipt. */
  async #installBytes(
    chunks: AsyncIterable<Uint8Array>,
    verify: (path: string) => Promise<void>,
  ): Promise<Opened> {
    await this.#shrinker?.stop();
    await this.#removeFiles(this.#newPath);
    try {
      await writeCopy(this.disk, this.#newPath, chunks);
      await verify(this.#newPath);
    } catch (error) {
      await this.#removeFiles(this.#newPath);
      throw error;
    }
    await this.disk.syncFile(this.#newPath);
    return this.#useNew();
  }

  /** The value for `OnDiskStateMachine.fullDisk`. `reopened` returns the file's records. */
  static fullDiskOf<Opened extends OpenState>(
    files: StateFiles<Opened>,
    reopened: (opened: Opened) => ReplicaRecords,
  ): FullDiskSteps {
    return {
      bytes: () =>
        fileEndings.reduce((sum, ending) => sum + (files.disk.stat(files.path + ending)?.size ?? 0), 0),
      reopen: async () => {
        await StateFiles.closeAll(files);
        return reopened(await files.open(files.#damaged));
      },
      discard: async () => {
        await StateFiles.closeAll(files);
        await files.#remove();
      },
    };
  }

  async #verify(path: string, steps: TransferSteps<Opened>, signal: AbortSignal | undefined): Promise<void> {
    const file = await SqliteFile.open(path, this.#format.errors, this.disk);
    try {
      await this.#tablesOf(file);
      let turnEnd = Number.NEGATIVE_INFINITY;
      for (const _ of steps.verify(this.#begin(file, false))) {
        if (this.disk.workTime() < turnEnd) continue;
        await this.disk.pause();
        signal?.throwIfAborted();
        turnEnd = this.disk.workTime() + turnMs;
      }
    } finally {
      file.close();
    }
  }

  /** Replaces the state with an empty one. */
  async clear(): Promise<Opened> {
    await StateFiles.closeAll(this);
    await this.#removeFiles(this.#oldPath);
    for (const ending of fileEndings)
      if (this.disk.stat(this.path + ending))
        await this.disk.rename(this.path + ending, this.#oldPath + ending);
    await this.#syncFolder();
    const opened = await this.#openFile();
    await this.#syncFolder();
    return opened;
  }

  /** Like `close`, but also waits for the work in the background, and removes the spools. */
  static async closeAll<Opened extends OpenState>(files: StateFiles<Opened>): Promise<void> {
    const shrinking = files.#shrinker?.stop();
    if (shrinking) await shrinking;
    const spooling = files.#spools.close();
    if (spooling) await spooling;
    files.close();
  }

  /** Discards commands that were applied after the last `store`, and then also the batches of their transaction. */
  close(): void {
    void this.#shrinker?.stop();
    try {
      this.commit();
    } catch {
      // The log still has these commands.
    }
    this.#opened?.closeReaders();
    this.#opened?.file.close();
    this.#copies?.release();
    this.#releaseFolder?.();
    this.#releaseFolder = undefined;
  }

  /** Deletes the log, then the state. The marker file tells `openWith` that a crash may have left the state without its log. */
  async destroy(destroyLog: () => Promise<void>): Promise<void> {
    await (await this.disk.openWriter(this.#leavingPath)).close();
    await this.#syncFolder();
    await destroyLog();
    await this.#inbox.keepOnly(undefined);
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
