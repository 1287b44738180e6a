import { existsSync } from "node:fs";
import { mkdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { LogStatus } from "@coterie/log-engine";
import type { LogPosition, OnDiskStateMachine, ReplicaChanges, ReplicaRecords } from "@coterie/state-machine";
import type { Command, Query, Result } from "../core/commands.ts";
import { StoreMachine } from "../core/machine.ts";
import { readSnapshot } from "../core/snapshot.ts";
import { State, type StateLimits } from "../core/state.ts";
import { readFirstFormat } from "./disk/first-format.ts";
import { fileEndings, removeFiles, SqliteFile, syncFile, syncFolder } from "./disk/sqlite-file.ts";
import { StateFile } from "./disk/state-file.ts";

/**
 * The store's state machine with its state in an SQLite file. Each `store` commits a transaction with all commands since the
 * previous `store`. Only `sync` makes SQLite's write-ahead log durable; commands can be applied in the meantime.
 */
export class DiskMachine extends StoreMachine implements OnDiskStateMachine<Command, Result, Query, Result> {
  readonly isOnDisk = true as const;
  readonly path: string;
  readonly #newPath: string;
  /** The state that `clear` has replaced last. It is kept for the operator, and never read. */
  readonly #oldPath: string;
  /** A marker file that exists while the state is being deleted. */
  readonly #leavingPath: string;
  readonly #limits: StateLimits;
  readonly #group: number;
  #opened: StateFile | undefined;
  #damaged: (error: Error) => void = () => {};
  /**
   * The state that watches and other callers see. While the log is applied again after damage, this is still the damaged state,
   * which refuses reads. So no caller sees the revision go back.
   */
  #shown: State;
  #hasApplied = false;

  constructor(path: string, limits: StateLimits, group: number) {
    super(group);
    this.path = path;
    this.#newPath = `${path}.new`;
    this.#oldPath = `${path}.old`;
    this.#leavingPath = `${path}.leaving`;
    this.#limits = limits;
    this.#group = group;
    this.#shown = new State(limits, group);
  }

  get state(): State {
    return this.#shown;
  }

  async open(damaged: (error: Error) => void = () => {}): Promise<ReplicaRecords> {
    this.#damaged = damaged;
    await mkdir(dirname(this.path), { recursive: true });
    // An interrupted restore or migration may have left this file behind. It had no effect.
    await removeFiles(this.#newPath);
    const opened = await this.#openFile();
    await syncFolder(dirname(this.path));
    this.#shown = opened.state;
    return opened.takeRecords();
  }

  async #openFile(): Promise<StateFile> {
    const file = await SqliteFile.open(this.path);
    try {
      const tables = file.all("SELECT name FROM sqlite_schema WHERE type = 'table'").map(({ name }) => name);
      if (tables.length > 0 && !tables.includes("parts")) return await this.#migrate(file);
      this.#opened = new StateFile(file, tables.length === 0, this.#limits, this.#group);
    } catch (error) {
      file.close();
      throw error;
    }
    file.onDamage = (error) => this.#damaged(error);
    return this.#opened;
  }

  /** Rewrites a file of the first format. */
  async #migrate(file: SqliteFile): Promise<StateFile> {
    await this.#writeNew(async (state) => {
      const steps = readFirstFormat(file, state);
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value;
        // biome-ignore lint/plugin: SQLite uses real files, so this code never runs in virtual time.
        await setImmediate();
      }
    });
    // Closing moves the write-ahead log into the file, so a crash before the rename leaves the complete old state.
    file.close();
    return this.#useNew();
  }

  /** Writes a new file next to the current file. `fill` returns the records. */
  async #writeNew(fill: (state: State) => Promise<ReplicaRecords>): Promise<void> {
    await removeFiles(this.#newPath);
    const file = await SqliteFile.open(this.#newPath);
    try {
      const made = new StateFile(file, true, this.#limits, this.#group);
      made.store(await fill(made.state));
      // `close` would not report a full disk.
      file.exec("COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
    } catch (error) {
      file.close();
      await removeFiles(this.#newPath);
      throw error;
    }
    file.close();
    await syncFile(this.#newPath);
  }

  async #useNew(): Promise<StateFile> {
    this.#opened?.file.close();
    // The write-ahead log remains if the file is damaged or a snapshot is being read. SQLite would apply it to the new file.
    await removeFiles(this.path, fileEndings.slice(1));
    await syncFolder(dirname(this.path));
    await rename(this.#newPath, this.path);
    await syncFolder(dirname(this.path));
    return this.#openFile();
  }

  override apply(command: Command, at: LogPosition): Result {
    const { state } = this.#opened!;
    this.#hasApplied = true;
    if (state === this.#shown) return super.apply(command, at);
    const result = state.apply(command, at);
    if (state.revision >= this.#shown.revision) this.#show(state);
    return result;
  }

  #show(state: State): void {
    this.#shown = state;
    this.onChange();
  }

  store(changes: ReplicaChanges): void {
    this.#opened!.store(changes);
  }

  async sync(): Promise<void> {
    const { file } = this.#opened!;
    if (file.isOpen) file.demandInPlace();
    try {
      await syncFile(`${this.path}-wal`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      // A restore may have replaced the file in the meantime. The new file is already durable.
      if (file.isOpen)
        throw file.damaged("its write-ahead log was deleted while the node was running", error);
    }
  }

  verify(): Iterable<number> {
    return this.#opened!.verify();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void> {
    await this.#writeNew((state) => readSnapshot(chunks, state).then(() => records));
    this.#show((await this.#useNew()).state);
  }

  suspend(): void {
    const file = this.#opened?.file;
    // The log has rejected the state that `open` has found, so even the revision may be another store's.
    if (!this.#hasApplied && !file?.isDamaged) this.#shown = new State(this.#limits, this.#group);
    file?.refuse();
  }

  async clear(): Promise<void> {
    const wasServed = this.#opened?.file.isDamaged === true;
    await this.close();
    await removeFiles(this.#oldPath);
    for (const ending of fileEndings)
      if (existsSync(this.path + ending)) await rename(this.path + ending, this.#oldPath + ending);
    await syncFolder(dirname(this.path));
    const { state } = await this.#openFile();
    await syncFolder(dirname(this.path));
    if (!wasServed || state.revision >= this.#shown.revision) this.#show(state);
  }

  /** Discards commands that were applied after the last `store`. */
  async close(): Promise<void> {
    this.#opened?.versions.closeReaders();
    this.#opened?.file.close();
  }

  /** Deletes the log, then the state. The marker file tells `openWith` that a crash may have left the state without its log. */
  override async destroy(destroyLog: () => Promise<void>): Promise<void> {
    await writeFile(this.#leavingPath, "");
    await syncFolder(dirname(this.path));
    await destroyLog();
    await this.#remove();
    await this.#removeMarker();
  }

  async #remove(): Promise<void> {
    await removeFiles(this.path);
    await removeFiles(this.#oldPath);
    await syncFolder(dirname(this.path));
  }

  #removeMarker(): Promise<void> {
    return rm(this.#leavingPath, { force: true });
  }

  /** Opens the log with this state. If an interrupted `destroy` deleted only the log, deletes the state and opens a new log. */
  async openWith<Log extends AsyncDisposable & { status(): LogStatus }>(
    openLog: () => Promise<Log>,
  ): Promise<Log> {
    if (!existsSync(this.#leavingPath)) return openLog();
    let log: Log | undefined = await openLog().catch(() => undefined);
    if (log === undefined || log.status().isRepairing) {
      await log?.[Symbol.asyncDispose]();
      await this.#remove();
      log = await openLog();
    }
    await removeFiles(this.#oldPath);
    await this.#removeMarker();
    return log;
  }
}
