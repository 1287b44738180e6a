import type { Disk } from "@coterie/ports";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import type { TokenTable } from "../../core/token-table.ts";

export const restoreFolder = "cluster/restore";
const partsFolder = `${restoreFolder}/parts`;

/** How far a restore has come. Everything that it names is durable. */
export interface Checkpoint {
  /** The ids of the base and of the run that are being restored. */
  readonly base?: string;
  readonly run?: string;
  /** The number of the base's parts in the folder. */
  readonly parts?: number;
  /** The next segment to apply. Missing until the base is applied. */
  readonly next?: number;
  readonly tokens?: TokenTable | undefined;
  /** The last entry that each group had applied. */
  readonly indexes?: Readonly<Record<string, number>>;
  /** The version that each group's commands have needed. */
  readonly versions?: Readonly<Record<string, number>>;
  /** The last segment whose documents may have been merged, which cannot be undone. */
  readonly merged?: number | undefined;
}

/** The files with which the next start continues an interrupted restore. Every method throws the disk's errors. */
export class RestoreFolder {
  readonly #disk: Disk;
  readonly #file: AtomicFile;

  private constructor(disk: Disk, file: AtomicFile) {
    this.#disk = disk;
    this.#file = file;
  }

  static async open(disk: Disk): Promise<RestoreFolder> {
    const file = await openAtomicFile(disk, `${restoreFolder}/checkpoint`, { discardsDamage: true });
    await disk.createFolder(partsFolder);
    return new RestoreFolder(disk, file);
  }

  get checkpoint(): Checkpoint {
    return this.#file.value ? (JSON.parse(new TextDecoder().decode(this.#file.value)) as Checkpoint) : {};
  }

  note(changed: Checkpoint, rest: Checkpoint = this.checkpoint): Promise<void> {
    return this.#file.replace(Buffer.from(JSON.stringify({ ...rest, ...changed })));
  }

  async addPart(bytes: Uint8Array): Promise<void> {
    const { parts = 0 } = this.checkpoint;
    await using file = await this.#disk.open(`${partsFolder}/${parts}`, { create: true });
    await file.truncate(0);
    await file.write(0, [bytes]);
    await file.sync();
    await this.#disk.syncFolder(partsFolder);
    await this.note({ parts: parts + 1 });
  }

  /** The base has its own checksum. */
  async *parts(signal: AbortSignal): AsyncIterable<Uint8Array> {
    const { parts = 0 } = this.checkpoint;
    for (let part = 0; part < parts; part++) {
      signal.throwIfAborted();
      await using file = await this.#disk.open(`${partsFolder}/${part}`);
      yield await file.read(0, await file.size());
    }
  }

  async removeParts(): Promise<void> {
    if (this.checkpoint.parts) await this.note({ parts: 0 });
    const names = await this.#disk.list(partsFolder);
    for (const name of names) await this.#disk.remove(`${partsFolder}/${name}`);
    if (names.length > 0) await this.#disk.syncFolder(partsFolder);
  }

  async remove(): Promise<void> {
    await this.#disk.remove(`${restoreFolder}/checkpoint`);
    await this.#disk.syncFolder(restoreFolder);
  }
}
