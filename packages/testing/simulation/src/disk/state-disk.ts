import type { Random } from "@coterie/node-kit";
import type { Clock, StateDatabase, StateDisk, StateReader, StateWriter } from "@coterie/ports";
import { SimulatedDatabase } from "./database.ts";
import { ioError, type SimulatedDisk } from "./disk.ts";
import type { Inode, Platter } from "./platter.ts";

/** With small thresholds, a short run has many commits and checkpoints. */
export type StateFilesModel = Pick<StateDisk, "commitBytes" | "checkpointBytes">;

/** Each look at `workTime` counts as this much work. */
const workMs = 0.25;
const pauseMs = 0.05;

/** The `StateDisk` of one process. Its files are on the same platter as the files of the host's `disk`. */
export class SimulatedStateDisk implements StateDisk {
  readonly commitBytes: number | undefined;
  readonly checkpointBytes: number | undefined;
  readonly #disk: SimulatedDisk;
  readonly #platter: Platter;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #databases: Map<Inode | undefined, SimulatedDatabase> = new Map();
  readonly #checkpoints = { last: 0 };
  #workTime = 0;

  constructor(disk: SimulatedDisk, clock: Clock, random: Random, model: StateFilesModel) {
    this.commitBytes = model.commitBytes;
    this.checkpointBytes = model.checkpointBytes;
    this.#disk = disk;
    this.#platter = disk.machine.platter;
    this.#clock = clock;
    this.#random = random;
  }

  connect(path: string): StateDatabase {
    const database: SimulatedDatabase =
      this.#databases.get(this.#platter.find(onPlatter(path))) ??
      new SimulatedDatabase(this.#disk, onPlatter(path), () => this.#databases.delete(database.file));
    this.#databases.set(database.file, database);
    return database.connect(this.#random);
  }

  checkpoint(path: string): ReturnType<StateDisk["checkpoint"]> {
    return this.#disk.finish(
      "checkpoint",
      onPlatter(path),
      this.#platter.model.sync,
      this.#checkpoints,
      () => {
        const connection = this.connect(path);
        try {
          return connection.prepare("PRAGMA wal_checkpoint(PASSIVE)").get();
        } catch {
          return undefined;
        } finally {
          connection.close();
        }
      },
    );
  }

  stat(path: string): ReturnType<StateDisk["stat"]> {
    const inode = this.#platter.find(onPlatter(path));
    // `durable` is the part of a file that outlasts a power failure, after which the process still runs to the end of its event.
    return inode && { identity: inode.durable, size: inode.live.length };
  }

  #find(path: string): Inode {
    const inode = this.#platter.find(onPlatter(path));
    if (inode) return inode;
    // Like the real disk, this passes on the code of the operating system.
    const code = "ENOENT";
    throw Object.assign(new Error(`${path} does not exist on the simulated disk`), { code });
  }

  openReader(path: string): StateReader {
    const { live } = this.#find(path);
    const reads = { last: 0 };
    const readNow = (position: number, into: Uint8Array): number =>
      live.read(position, into.length, into).length;
    return {
      read: (position, into) =>
        this.#disk.begin("read", onPlatter(path), this.#platter.model.read, reads, () =>
          readNow(position, into),
        ),
      readNow,
      close: () => {},
    };
  }

  async openWriter(path: string): Promise<StateWriter> {
    const file = await this.#disk.open(onPlatter(path), { create: true });
    let length = 0;
    return {
      write(bytes) {
        length += bytes.length;
        return file.write(length - bytes.length, [bytes]);
      },
      sync: () => file.sync(),
      close: () => file.close(),
    };
  }

  createFolder(path: string): Promise<void> {
    return this.#disk.createFolder(onPlatter(path));
  }

  rename(from: string, to: string): Promise<void> {
    return this.#disk.rename(onPlatter(from), onPlatter(to));
  }

  readonly renameNow?: NonNullable<StateDisk["renameNow"]> = (from, to) => {
    if (this.#disk.step("rename", onPlatter(to)) === "fails") throw ioError("rename", to);
    if (this.#disk.alive) this.#platter.rename(onPlatter(from), onPlatter(to));
  };

  remove(path: string): Promise<void> {
    return this.stat(path) ? this.#disk.remove(onPlatter(path)) : this.pause();
  }

  async syncFile(path: string): Promise<void> {
    if (this.#disk.alive) this.#find(path);
    await (await this.#disk.open(onPlatter(path))).sync();
  }

  syncFolder(path: string): Promise<void> {
    return this.#disk.syncFolder(onPlatter(path));
  }

  async availableBytes(folder: string): Promise<number> {
    const names = (await this.#disk.list(onPlatter(folder))).filter((name) => name.includes(".sqlite"));
    return names.reduce(
      (sum, name) => sum + (this.stat(`${folder}/${name}`)?.size ?? 0),
      this.#platter.freeBytes,
    );
  }

  readonly usage?: NonNullable<StateDisk["usage"]> = async (folder) => {
    const files = new Map<string, number>();
    const search = (prefix: string): void => {
      for (const name of this.#platter.list(onPlatter(`${folder}/${prefix}`))) {
        const file = this.stat(`${folder}/${prefix}${name}`);
        if (file) files.set(prefix + name, file.size);
        else search(`${prefix}${name}/`);
      }
    };
    search("");
    return { files, freeBytes: this.#platter.freeBytes, totalBytes: this.#platter.sizeBytes };
  };

  workTime(): number {
    this.#workTime += workMs;
    return this.#workTime;
  }

  pause(): Promise<void> {
    return new Promise((resolve) => this.#clock.wake(this.#clock.now() + pauseMs, resolve));
  }

  /** Frees the connections and temporary files of a process that has ended. */
  release(): void {
    for (const database of this.#databases.values()) database.release();
  }
}

/** Both relative and absolute paths begin at the root of the platter. */
function onPlatter(path: string): string {
  return path
    .split(/[\\/]/)
    .filter((name) => name !== "" && name !== ".")
    .join("/");
}
