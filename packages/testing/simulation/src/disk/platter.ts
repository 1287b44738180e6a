/**
 * The disk of a machine, which survives its crashes.
 *
 * Fault model.
 *  - Reads, writes and syncs take time. A write is visible at once. A sync that begins after the write makes it durable.
 *  - A name that was created, replaced or removed is durable after a sync of its folder. A crash keeps the
 *    unsynced changes of a folder up to some point, in order, like a journalling file system. Data and names are independent: a
 *    renamed file may be empty after a crash.
 *  - If only the process crashes, nothing is lost, because the operating system has all writes.
 *  - After a power failure, the unsynced writes of each file have one of four random fates: all lost, all kept, kept up to some
 *    point, or any part kept. One write may be torn: each of its 512-byte sectors may be old or new.
 *  - A sync may fail (`DiskError`). No later sync makes its writes durable, although reads still see them. So a program that
 *    retries a failed sync loses data, as on Linux ("fsyncgate", 2018).
 *  - A disk has a size, and may be full. Writes that would extend a file then fail (`DiskFullError`) after writing a part.
 *  - A stored bit may flip, both for reads and in the durable content.
 *  - While the machine is down, its disk may be replaced with an empty one, or restored to an earlier state.
 * Not simulated: writes to the wrong place, reads that fail only temporarily, and the loss of synced data.
 */
import type { Random } from "@coterie/node-kit";
import { concatBytes } from "@coterie/ports";
import { DiskError, DiskFullError } from "@coterie/storage";
import { type Delay, happens, pick } from "../time/chance.ts";
import { areZeros, SparseBytes } from "./bytes.ts";

/** How a disk behaves. */
export interface DiskModel {
  /** Time of a read and of all operations that are not listed here. Default: 0.02 ms plus 0.03 ms on average. */
  readonly read: Delay;
  /** Time of a write to the operating system's memory. Default: 0.01 ms plus 0.02 ms on average. */
  readonly write: Delay;
  /** Time of a sync. Default: 0.2 ms plus 0.3 ms on average. */
  readonly sync: Delay;
  /** Probability that a power failure tears a write, for each file that has unsynced writes. Default 0.5. */
  readonly tear: number;
}

export const calmDisk: DiskModel = {
  read: { minMs: 0.02, meanMs: 0.03 },
  write: { minMs: 0.01, meanMs: 0.02 },
  sync: { minMs: 0.2, meanMs: 0.3 },
  tear: 0.5,
};

const sectorBytes = 512;

/** Preallocation writes mebibytes of zeros. For writes of this size or more, only the number of zeros is stored. */
const zerosBytesMin = 4096;

/** A file change that is not durable yet. */
interface Change {
  readonly number: number;
  readonly position: number;
  /** The bytes written at `position`, or a number of zeros. Undefined if the file is truncated or extended to `position`. */
  readonly bytes: Uint8Array | number | undefined;
  /** Whether a failed sync included this change, so that no later sync makes it durable. */
  doomed: boolean;
}

/** A file without its name. */
export interface Inode {
  /** The content that programs see. */
  readonly live: SparseBytes;
  /** The content after a power failure that loses everything unsynced. */
  readonly durable: SparseBytes;
  changes: Change[];
  /** Called after a bit has flipped. */
  onRot?: (position: number) => void;
}

export function emptyInode(): Inode {
  return { live: new SparseBytes(), durable: new SparseBytes(), changes: [] };
}

/** A folder change that is not durable yet. Without `inode` it removes the name. */
interface NameChange {
  readonly folder: string;
  readonly names: readonly (readonly [path: string, inode: Inode | undefined])[];
}

/** The content of a disk at some time. */
export interface DiskCopy {
  readonly files: ReadonlyMap<string, SparseBytes>;
  readonly folders: ReadonlySet<string>;
}

export class Platter {
  model: DiskModel;
  /** While true, no file can grow. */
  full = false;
  /** The most bytes that all files can have together. */
  sizeBytes: number = 2 ** 40;
  /** How many of the next syncs fail. */
  failingSyncs = 0;
  #names = new Map<string, Inode>();
  #durableNames = new Map<string, Inode>();
  #nameChanges: NameChange[] = [];
  #folders = new Set<string>([""]);
  #changeNumber = 0;
  readonly random: Random;

  constructor(random: Random, model: DiskModel) {
    this.random = random;
    this.model = model;
  }

  /** The sum of the lengths of all files. */
  get usedBytes(): number {
    let bytes = 0;
    for (const { live } of this.#names.values()) bytes += live.length;
    return bytes;
  }

  get freeBytes(): number {
    return this.full ? 0 : Math.max(0, this.sizeBytes - this.usedBytes);
  }

  #fits({ live }: Inode, length: number): boolean {
    return length <= live.length || length - live.length <= this.freeBytes;
  }

  find(path: string): Inode | undefined {
    return this.#names.get(path);
  }

  /** The names of all files and folders in a folder, sorted. */
  list(folder: string): string[] {
    const below = folder === "" ? "" : `${folder}/`;
    const found = new Set<string>();
    for (const path of [...this.#names.keys(), ...this.#folders])
      if (path !== folder && path.startsWith(below)) found.add(path.slice(below.length).split("/")[0]!);
    return [...found].sort();
  }

  hasFolder(folder: string): boolean {
    return this.#folders.has(folder);
  }

  addFolder(folder: string): void {
    const parts = folder.split("/");
    for (let i = 1; i <= parts.length; i++) this.#folders.add(parts.slice(0, i).join("/"));
  }

  create(path: string): Inode {
    const inode = emptyInode();
    this.#rename({ folder: folderOf(path), names: [[path, inode]] });
    return inode;
  }

  remove(path: string): void {
    if (this.#names.has(path)) this.#rename({ folder: folderOf(path), names: [[path, undefined]] });
  }

  rename(from: string, to: string): void {
    const inode = this.#names.get(from)!;
    const names = [
      [from, undefined],
      [to, inode],
    ] as const;
    if (from !== to) this.#rename({ folder: folderOf(to), names });
  }

  #rename(change: NameChange): void {
    apply(this.#names, change);
    this.#nameChanges.push(change);
  }

  syncFolder(folder: string): void {
    for (const change of this.#nameChanges) if (change.folder === folder) apply(this.#durableNames, change);
    this.#nameChanges = this.#nameChanges.filter((change) => change.folder !== folder);
  }

  /** Throws `DiskFullError` after writing what fits. */
  write(inode: Inode, position: number, chunks: readonly Uint8Array[], path: string): void {
    let length = 0;
    for (const chunk of chunks) length += chunk.length;
    const room = this.#fits(inode, position + length) ? length : Math.max(0, inode.live.length - position);
    const zeros = room >= zerosBytesMin && chunks.every(areZeros);
    this.#change(inode, position, zeros ? room : concatBytes(chunks).subarray(0, room));
    if (room < length)
      throw new DiskFullError(`write to ${path} failed: no space left on the simulated disk`);
  }

  truncate(inode: Inode, length: number, path: string): void {
    if (!this.#fits(inode, length))
      throw new DiskFullError(`growing ${path} failed: no space left on the simulated disk`);
    this.#change(inode, length, undefined);
  }

  #change(inode: Inode, position: number, bytes: Change["bytes"]): void {
    const change: Change = { number: this.#changeNumber++, position, bytes, doomed: false };
    perform(inode.live, change);
    inode.changes.push(change);
  }

  /** The number of the last change. A sync that begins now covers all changes up to it. */
  get mark(): number {
    return this.#changeNumber;
  }

  /** Ends a sync that began at `mark`. */
  sync(inode: Inode, mark: number, path: string): void {
    const fails = this.failingSyncs > 0;
    if (fails) this.failingSyncs--;
    let rest: Change[] = [];
    for (const change of inode.changes) {
      if (change.number >= mark || change.doomed) rest.push(change);
      else if (fails) rest.push(Object.assign(change, { doomed: true }));
      else {
        perform(inode.durable, change);
        // The later write is durable now, so an earlier write to the same place can never replace it.
        rest = rest.filter((other) => !other.doomed || !overlap(other, change));
      }
    }
    inode.changes = rest;
    if (fails) throw new DiskError(`sync of ${path} failed: i/o error of the simulated disk`);
  }

  /** Makes the next power failure lose all changes that are unsynced now. */
  doomUnsynced(): void {
    this.#nameChanges = [];
    for (const inode of this.#durableNames.values()) inode.changes = [];
  }

  /** Simulates a power failure, which loses some of the unsynced changes. */
  powerFailure(): void {
    const folders = new Set(this.#nameChanges.map(({ folder }) => folder));
    for (const folder of folders) {
      const changes = this.#nameChanges.filter((change) => change.folder === folder);
      const kept = this.random.between(0, changes.length);
      for (const change of changes.slice(0, kept)) apply(this.#durableNames, change);
    }
    this.#nameChanges = [];
    for (const inode of new Set(this.#durableNames.values())) this.#settle(inode);
    this.#names = new Map();
    for (const [path, { durable }] of this.#durableNames)
      this.#names.set(path, { live: durable.copy(), durable, changes: [] });
    this.#durableNames = new Map(this.#names);
  }

  #settle(inode: Inode): void {
    const { changes } = inode;
    if (changes.length === 0) return;
    const fate = pick(this.random, ["lost", "kept", "prefix", "any"] as const);
    const upTo = this.random.between(0, changes.length);
    const torn = happens(this.random, this.model.tear) ? this.random.between(0, changes.length - 1) : -1;
    changes.forEach((change, i) => {
      const keep =
        fate === "kept" || (fate === "prefix" && i < upTo) || (fate === "any" && this.random.float() < 0.5);
      if (i === torn) this.#tear(inode.durable, change);
      else if (keep) perform(inode.durable, change);
    });
    inode.changes = [];
  }

  #tear(bytes: SparseBytes, { position, bytes: written }: Change): void {
    if (written === undefined) return;
    if (typeof written === "number") {
      bytes.clear(position, this.random.between(0, written));
      return;
    }
    let at = 0;
    while (at < written.length) {
      const end = Math.min(written.length, at + sectorBytes - ((position + at) % sectorBytes));
      if (this.random.float() < 0.5) bytes.write(position + at, written.subarray(at, end));
      at = end;
    }
  }

  /** Flips a bit of a file that is not empty. Returns the bit's file and position, or undefined if the disk is empty. */
  rot(
    among: (path: string) => boolean = () => true,
  ): { readonly path: string; readonly position: number } | undefined {
    const paths = [...this.#names.keys()].filter(
      (path) => among(path) && this.#names.get(path)!.live.used().length > 0,
    );
    if (paths.length === 0) return undefined;
    const path = pick(this.random, paths.sort());
    const inode = this.#names.get(path)!;
    const page = pick(this.random, inode.live.used());
    const present = inode.live.read(page, 4096);
    // SQLite's write-ahead log has salts that do not follow from the seed, so the choice must not depend on its bytes.
    const filled = [...present.keys()].filter((i) => present[i] !== 0 || path.endsWith("-wal"));
    const position = page + (filled.length > 0 ? pick(this.random, filled) : 0);
    const bit = this.random.between(0, 7);
    inode.live.flip(position, bit);
    if (position < inode.durable.length) inode.durable.flip(position, bit);
    inode.onRot?.(position);
    return { path, position };
  }

  /** Copies the content that programs see. */
  copy(): DiskCopy {
    const files = new Map([...this.#names].map(([path, { live }]) => [path, live.copy()]));
    return { files, folders: new Set(this.#folders) };
  }

  /** Restores a copy. All of it is durable. */
  restore({ files, folders }: DiskCopy): void {
    this.replace();
    this.#folders = new Set(folders);
    for (const [path, bytes] of files)
      this.#names.set(path, { live: bytes.copy(), durable: bytes.copy(), changes: [] });
    this.#durableNames = new Map(this.#names);
  }

  /** Replaces the disk with an empty one. */
  replace(): void {
    this.#names = new Map();
    this.#durableNames = new Map();
    this.#nameChanges = [];
    this.#folders = new Set([""]);
    this.full = false;
    this.failingSyncs = 0;
  }
}

export function folderOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

function apply(names: Map<string, Inode>, change: NameChange): void {
  for (const [path, inode] of change.names)
    if (inode) names.set(path, inode);
    else names.delete(path);
}

function perform(bytes: SparseBytes, { position, bytes: written }: Change): void {
  if (typeof written === "number") bytes.clear(position, written);
  else if (written) bytes.write(position, written);
  else bytes.truncate(position);
}

/** Whether two changes have a byte in common. Truncating or extending a file changes all bytes from that position on. */
function overlap(one: Change, other: Change): boolean {
  return one.position < endOf(other) && other.position < endOf(one);
}

function endOf({ position, bytes }: Change): number {
  if (bytes === undefined) return Number.POSITIVE_INFINITY;
  return position + (typeof bytes === "number" ? bytes : bytes.length);
}
