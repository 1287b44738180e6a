import type { LogStatus } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { StateDisk } from "@coterie/ports";
import { StateFiles } from "@coterie/service-kit/internal/disk";
import type {
  FileTransfer,
  FullDiskSteps,
  LogPosition,
  OnDiskStateMachine,
  ReplicaChanges,
  ReplicaRecords,
} from "@coterie/state-machine";
import type { Command, Query, Result } from "../../core/commands.ts";
import { readSnapshot } from "../../core/encoding/snapshot.ts";
import { StoreMachine } from "../../core/machine.ts";
import { State, type StateLimits } from "../../core/state.ts";
import { readFirstFormat } from "../../legacy/first-format.ts";
import { fileErrors, format, StateFile } from "./state-file.ts";

/** The store's state machine with its state in an SQLite file. */
export class DiskMachine extends StoreMachine implements OnDiskStateMachine<Command, Result, Query, Result> {
  readonly isOnDisk = true as const;
  readonly path: string;
  readonly fileTransfer: FileTransfer;
  readonly fullDisk: FullDiskSteps;
  readonly #files: StateFiles<StateFile>;
  readonly #limits: StateLimits;
  readonly #group: number | undefined;
  /**
   * The state that watches and other callers see. While the log is applied again after damage, this is still the damaged state,
   * which refuses reads. So no caller sees the revision go back.
   */
  #shown: State;
  #hasApplied = false;
  #commitsEachBatch = false;

  constructor(
    path: string,
    limits: StateLimits,
    group?: number,
    disk?: StateDisk,
    host?: Pick<Host, "clock" | "warn">,
  ) {
    super(group);
    this.path = path;
    this.#files = new StateFiles(
      path,
      {
        errors: fileErrors,
        open: (file, isNew) => new StateFile(file, isNew, limits, group),
        migrate: (file, into) => readFirstFormat(file, into.state),
      },
      disk,
      host,
    );
    this.fullDisk = StateFiles.fullDiskOf(this.#files, (opened) => {
      if (opened.state.revision >= this.#shown.revision) this.#show(opened.state);
      return opened.takeRecords();
    });
    this.fileTransfer = this.#files.transfer({
      format: `store ${format}`,
      verify: (opened) => opened.verify(true),
      installed: (opened) => {
        this.#show(opened.state);
        return opened.takeRecords();
      },
    });
    this.#limits = limits;
    this.#group = group;
    this.#shown = new State(limits, group);
  }

  get state(): State {
    return this.#shown;
  }

  /** All data comes from the log, so a state that has applied nothing has none. */
  isEmpty(): boolean {
    return true;
  }

  async open(damaged?: (error: Error) => void): Promise<ReplicaRecords> {
    const opened = await this.#files.open(damaged);
    this.#shown = opened.state;
    return opened.takeRecords();
  }

  protected override get changed(): State {
    this.#hasApplied = true;
    return this.#files.applying().state;
  }

  protected override applied(at: LogPosition): void {
    const { state } = this.#files.opened!;
    if (state === this.#shown) this.onChange(at);
    else if (state.revision >= this.#shown.revision) this.#show(state);
  }

  #show(state: State): void {
    this.#shown = state;
    this.onChange();
  }

  store(changes: ReplicaChanges): void | Promise<void> {
    const storing = this.#files.store(changes);
    if (this.#commitsEachBatch) this.#files.commit();
    return storing;
  }

  override commitEachBatch(): void {
    this.#commitsEachBatch = true;
    if (this.#files.isStored) this.#files.commit();
  }

  override snapshot(): Iterable<Uint8Array> {
    return StateFiles.snapshotOf(this.#files, () => super.snapshot());
  }

  sync(): Promise<void> {
    return this.#files.sync();
  }

  verify(): Iterable<number> {
    return this.#files.opened!.verify();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void> {
    this.#show(
      (await this.#files.restore((into) => readSnapshot(chunks, into.state, this.pause), records)).state,
    );
  }

  suspend(): void {
    const file = this.#files.opened?.file;
    // The log has rejected the state that `open` has found, so even the revision may be another store's.
    if (!this.#hasApplied && !file?.isDamaged) this.#shown = new State(this.#limits, this.#group);
    file?.refuse();
  }

  async clear(): Promise<void> {
    const wasServed = this.#files.opened?.file.isDamaged === true;
    const { state } = await this.#files.clear();
    if (!wasServed || state.revision >= this.#shown.revision) this.#show(state);
  }

  close(): Promise<void> {
    return StateFiles.closeAll(this.#files);
  }

  override destroy(destroyLog: () => Promise<void>): Promise<void> {
    return this.#files.destroy(destroyLog);
  }

  openWith<Log extends AsyncDisposable & { status(): LogStatus }>(openLog: () => Promise<Log>): Promise<Log> {
    return this.#files.openWith(openLog);
  }
}
