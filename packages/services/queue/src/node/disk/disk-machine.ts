import type { Host } from "@coterie/node-kit";
import type { StateDisk } from "@coterie/ports";
import { SqliteFile, StateFiles } from "@coterie/service-kit/internal/disk";
import type {
  FileTransfer,
  FullDiskSteps,
  LogPosition,
  OnDiskStateMachine,
  ReplicaChanges,
  ReplicaRecords,
} from "@coterie/state-machine";
import type { Steps } from "../../core/collections.ts";
import type { Answer, Command, Query, Result } from "../../core/commands.ts";
import { QueuesMachine } from "../../core/machine.ts";
import { readSnapshot } from "../../core/snapshot.ts";
import { type CacheSizes, cacheSizes } from "./disk-collections.ts";
import { fileErrors, format, StateFile } from "./state-file.ts";

/** The state machine of the queues with its messages and remembered ids in an SQLite file. */
export class DiskMachine extends QueuesMachine implements OnDiskStateMachine<Command, Result, Query, Answer> {
  readonly isOnDisk = true as const;
  readonly path: string;
  readonly fileTransfer: FileTransfer;
  readonly fullDisk: FullDiskSteps;
  readonly #files: StateFiles<StateFile>;
  readonly #sizes: CacheSizes;
  /** The command that `prepareApply` has begun. */
  #begun: { readonly steps: Steps<Result>; result?: Result } | undefined;

  constructor(
    path: string,
    sizes: CacheSizes = cacheSizes,
    disk?: StateDisk,
    host?: Pick<Host, "clock" | "warn">,
  ) {
    super();
    this.path = path;
    this.#sizes = sizes;
    this.#files = new StateFiles(
      path,
      {
        errors: fileErrors,
        open: (file, isNew) => new StateFile(file, isNew, sizes),
      },
      disk,
      host,
    );
    this.fullDisk = StateFiles.fullDiskOf(this.#files, (opened) => this.#use(opened));
    this.fileTransfer = this.#files.transfer({
      format: `queues ${format}`,
      verify: (opened) => opened.verify(),
      installed: (opened) => this.#use(opened),
    });
  }

  #use(opened: StateFile): ReplicaRecords {
    this.#begun = undefined;
    this.replace(opened.state);
    return opened.takeRecords();
  }

  /** All data comes from the log, so a state that has applied nothing has none. */
  isEmpty(): boolean {
    return true;
  }

  async open(damaged?: (error: Error) => void): Promise<ReplicaRecords> {
    return this.#use(await this.#files.open(damaged));
  }

  prepareApply(command: Command, at: LogPosition): boolean {
    return this.#advance(command, at, this.#sizes.stepMs);
  }

  override apply(command: Command, at: LogPosition): Result {
    if (!this.#begun?.result) this.#advance(command, at, Number.POSITIVE_INFINITY);
    const { result } = this.#begun!;
    this.#begun = undefined;
    return result!;
  }

  /** Returns whether the command has ended within this time. */
  #advance(command: Command, at: LogPosition, ms: number): boolean {
    this.#begun ??= { steps: this.#stepsWithRoom(this.#files.applying(), command, at) };
    const begun = this.#begun;
    const { disk } = this.#files;
    for (const end = disk.workTime() + ms; ;) {
      const step = begun.steps.next();
      if (step.done) begun.result = step.value;
      if (step.done || disk.workTime() >= end) return step.done === true;
    }
  }

  /** A member that catches up applies many commands before each `store`. */
  *#stepsWithRoom({ collections }: StateFile, command: Command, at: LogPosition): Steps<Result> {
    if (collections.isCrowded) yield* collections.tidy();
    return yield* this.stepsOf(command, at);
  }

  store(changes: ReplicaChanges): void | Promise<void> {
    const opened = this.#files.applying();
    opened.collections.sweep();
    if (!opened.collections.isCrowded) return this.#files.store(changes);
    return tidy(opened).then(() => this.#files.store(changes));
  }

  sync(): Promise<void> {
    return this.#files.sync();
  }

  override snapshot(): Iterable<Uint8Array> {
    return StateFiles.snapshotOf(this.#files, () => super.snapshot());
  }

  verify(): Iterable<number> {
    return this.#files.opened!.verify();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void> {
    const fill = (into: StateFile): Promise<unknown> =>
      readSnapshot(chunks, into.state, async () => {
        if (into.collections.isCrowded) await tidy(into);
      });
    this.#use(await this.#files.restore(fill, records));
  }

  suspend(): void {
    this.#files.opened?.file.refuse();
  }

  async clear(): Promise<void> {
    this.#use(await this.#files.clear());
  }

  close(): Promise<void> {
    return StateFiles.closeAll(this.#files);
  }
}

async function tidy({ collections, file }: StateFile): Promise<void> {
  for (const _ of collections.tidy()) await SqliteFile.diskOf(file).pause();
}
