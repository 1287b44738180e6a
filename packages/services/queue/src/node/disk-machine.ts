import { setImmediate } from "node:timers/promises";
import { StateFiles } from "@coterie/service-kit/disk";
import type {
  FileTransfer,
  LogPosition,
  OnDiskStateMachine,
  ReplicaChanges,
  ReplicaRecords,
} from "@coterie/state-machine";
import type { Answer, Command, Query, Result } from "../core/commands.ts";
import { QueuesMachine } from "../core/machine.ts";
import type { Addition, Operation } from "../core/operations.ts";
import { readSnapshot } from "../core/snapshot.ts";
import { type CacheSizes, cacheSizes } from "./disk/disk-collections.ts";
import { fileErrors, format, StateFile } from "./disk/state-file.ts";

/** The state machine of the queues with its messages and remembered ids in an SQLite file. */
export class DiskMachine extends QueuesMachine implements OnDiskStateMachine<Command, Result, Query, Answer> {
  readonly isOnDisk = true as const;
  readonly path: string;
  readonly fileTransfer: FileTransfer;
  readonly #files: StateFiles<StateFile>;

  constructor(path: string, sizes: CacheSizes = cacheSizes) {
    super();
    this.path = path;
    this.#files = new StateFiles(path, {
      errors: fileErrors,
      open: (file, isNew) => new StateFile(file, isNew, sizes),
    });
    this.fileTransfer = this.#files.transfer({
      format: `queues ${format}`,
      verify: (opened) => opened.verify(),
      installed: (opened) => this.#use(opened),
    });
  }

  #use(opened: StateFile): ReplicaRecords {
    this.replace(opened.state);
    return opened.takeRecords();
  }

  async open(damaged?: (error: Error) => void): Promise<ReplicaRecords> {
    return this.#use(await this.#files.open(damaged));
  }

  override apply(command: Command | Operation | Addition, at: LogPosition): Result {
    this.#files.applying().collections.makeRoom();
    return super.apply(command, at);
  }

  store(changes: ReplicaChanges): void | Promise<void> {
    const opened = this.#files.opened!;
    opened.collections.sweep();
    if (!opened.collections.isCrowded) return this.#files.store(changes);
    return tidy(opened).then(() => this.#files.store(changes));
  }

  sync(): Promise<void> {
    return this.#files.sync();
  }

  override snapshot(): Iterable<Uint8Array> {
    this.#files.commit();
    return super.snapshot();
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

  async close(): Promise<void> {
    this.#files.close();
  }
}

async function tidy({ collections }: StateFile): Promise<void> {
  // biome-ignore lint/plugin: SQLite uses real files, so this code never runs in virtual time.
  for (const _ of collections.tidy()) await setImmediate();
}
