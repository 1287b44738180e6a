import type { Disk, DiskFile } from "@coterie/ports";
import { DiskError, FileNotFoundError, InvalidPathError } from "@coterie/storage";
import type { Fate, Machine, NodeStep } from "../machine.ts";
import { type Delay, drawDelay } from "../time/chance.ts";
import { hashText } from "../time/digest.ts";
import { orderGapMs, type Timeline } from "../time/timeline.ts";
import type { Trace } from "../world/trace.ts";
import { folderOf, type Inode } from "./platter.ts";

/** The operations that change the disk. */
const stepTypes: Readonly<Record<string, NodeStep["type"]>> = {
  write: "write",
  truncate: "write",
  sync: "sync",
  fsync: "sync",
  create: "name",
  rename: "name",
  remove: "name",
};

/** The `Disk` of one process, on the platter of its machine. `platter.ts` describes the fault model. */
export class SimulatedDisk implements Disk {
  readonly #timeline: Timeline;
  readonly machine: Machine;
  readonly #incarnation: number;
  readonly #trace: Trace | undefined;

  constructor(timeline: Timeline, machine: Machine, trace?: Trace) {
    this.#timeline = timeline;
    this.machine = machine;
    this.#incarnation = machine.incarnation;
    this.#trace = trace;
  }

  open(path: string, options?: { readonly create?: boolean }): Promise<DiskFile> {
    const creates = options?.create && !this.machine.platter.find(path);
    return this.#soon(creates ? "create" : "open", path, () => {
      const { platter } = this.machine;
      const inode = platter.find(path);
      if (platter.hasFolder(path)) throw new DiskError(`${path} is a folder`);
      if (inode) return new SimulatedFile(path, inode, this);
      if (!options?.create || !platter.hasFolder(folderOf(path)))
        throw new FileNotFoundError(`${path} does not exist, or its folder does not`);
      return new SimulatedFile(path, platter.create(path), this);
    });
  }

  list(folder: string): Promise<readonly string[]> {
    return this.#soon("list", folder, () => this.machine.platter.list(folder));
  }

  createFolder(folder: string): Promise<void> {
    return this.#soon("mkdir", folder, () => {
      if (this.machine.platter.find(folder)) throw new DiskError(`${folder} is a file`);
      this.machine.platter.addFolder(folder);
    });
  }

  async rename(from: string, to: string): Promise<void> {
    checkPath(from);
    await this.#soon("rename", to, () => {
      const { platter } = this.machine;
      if (!platter.find(from) || !platter.hasFolder(folderOf(to)))
        throw new FileNotFoundError(
          `${from} cannot be renamed to ${to}: the file or the folder does not exist`,
        );
      platter.rename(from, to);
    });
  }

  remove(path: string): Promise<void> {
    return this.#soon("remove", path, () => this.machine.platter.remove(path));
  }

  async syncFolder(folder: string): Promise<void> {
    checkPath(folder);
    const { platter } = this.machine;
    const fate = this.step("fsync", folder);
    await this.finish("fsync", folder, slowed(platter.model.sync, fate), this.#queue, () => {
      if (fate === "fails") throw ioError("sync", folder);
      if (!platter.hasFolder(folder)) throw new FileNotFoundError(`${folder} does not exist`);
      platter.syncFolder(folder);
    });
  }

  /** Runs an operation on file names. It takes effect at once, and its promise resolves a little later. */
  async #soon<T>(operation: string, path: string, act: () => T): Promise<T> {
    checkPath(path);
    return this.begin(operation, path, this.machine.platter.model.read, this.#queue, act);
  }

  readonly #queue: Completions = { last: 0 };

  get alive(): boolean {
    return this.machine.leads(this.#incarnation);
  }

  /** Announces an operation if it changes the disk, and returns its fate. */
  step(operation: string, path: string): Fate {
    const type = stepTypes[operation];
    return type ? this.machine.step(this.#incarnation, type, () => `${operation} ${path}`) : 0;
  }

  /** Calls `act` now, and resolves after the delay. Never resolves if the process has ended by then. */
  begin<T>(operation: string, path: string, delay: Delay, queue: Completions, act: () => T): Promise<T> {
    const fate = this.step(operation, path);
    if (!this.alive) return new Promise(() => {});
    let outcome: () => T;
    try {
      if (fate === "fails") throw ioError(operation, path);
      const value = act();
      outcome = () => value;
    } catch (error) {
      outcome = () => {
        throw error;
      };
    }
    return this.finish(operation, path, slowed(delay, fate), queue, outcome);
  }

  /** Calls `act` after the delay, and then resolves. Does neither if the process has ended by then. */
  finish<T>(operation: string, path: string, delay: Delay, queue: Completions, act: () => T): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      if (!this.alive) return;
      const at = Math.max(
        this.#timeline.now + drawDelay(this.machine.platter.random, delay),
        queue.last + orderGapMs,
      );
      queue.last = at;
      this.#timeline.schedule(at, "disk", this.machine, this.#incarnation, hashText(operation), () => {
        this.#trace?.disk(this.machine.id, operation, path);
        try {
          resolve(act());
        } catch (error) {
          reject(error);
        }
      });
    });
  }
}

/** When the last operation on a file (or on names) will resolve. Operations resolve in the order in which they began. */
interface Completions {
  last: number;
}

class SimulatedFile implements DiskFile {
  readonly path: string;
  readonly #inode: Inode;
  readonly #disk: SimulatedDisk;
  readonly #queue: Completions = { last: 0 };
  #open = true;

  constructor(path: string, inode: Inode, disk: SimulatedDisk) {
    this.path = path;
    this.#inode = inode;
    this.#disk = disk;
  }

  size(): Promise<number> {
    return this.#begin("size", this.#model.read, () => this.#inode.live.length);
  }

  read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    return this.#begin("read", this.#model.read, () => this.#inode.live.read(position, length, into));
  }

  readNow(position: number, length: number): Uint8Array {
    this.#check();
    return this.#inode.live.read(position, length);
  }

  write(position: number, chunks: readonly Uint8Array[]): Promise<void> {
    return this.#begin("write", this.#model.write, () =>
      this.#disk.machine.platter.write(this.#inode, position, chunks, this.path),
    );
  }

  truncate(length: number): Promise<void> {
    return this.#begin("truncate", this.#model.write, () =>
      this.#disk.machine.platter.truncate(this.#inode, length, this.path),
    );
  }

  async sync(): Promise<void> {
    this.#check();
    const { platter } = this.#disk.machine;
    const mark = platter.mark;
    const fate = this.#disk.step("sync", this.path);
    await this.#disk.finish("sync", this.path, slowed(this.#model.sync, fate), this.#queue, () => {
      if (fate === "fails") platter.failingSyncs++;
      platter.sync(this.#inode, mark, this.path);
    });
  }

  async close(): Promise<void> {
    this.#open = false;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #model() {
    return this.#disk.machine.platter.model;
  }

  async #begin<T>(operation: string, delay: Delay, act: () => T): Promise<T> {
    this.#check();
    return this.#disk.begin(operation, this.path, delay, this.#queue, act);
  }

  #check(): void {
    if (!this.#open) throw new DiskError(`${this.path} is closed`);
  }
}

function slowed(delay: Delay, fate: Fate): Delay {
  return fate === "fails" || fate === 0 ? delay : { ...delay, minMs: delay.minMs + fate };
}

export function ioError(operation: string, path: string): DiskError {
  return new DiskError(`${operation} of ${path} failed: i/o error of the simulated disk`);
}

function checkPath(path: string): void {
  if (path === "") return;
  const bad = (name: string): boolean => name === "" || name === "." || name === "..";
  if (path.includes("\\") || path.includes("\0") || path.split("/").some(bad))
    throw new InvalidPathError(path);
}
