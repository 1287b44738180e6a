import { constants, readSync, writeSync, writevSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Disk, DiskFile } from "@coterie/ports";
import { DiskError, type DiskFault, DiskFullError, FileNotFoundError } from "../errors.ts";
import { checkPath } from "../path.ts";
import { lacksDescriptor, withDescriptor } from "./descriptors.ts";
import { DiskWatch, type OnStall } from "./disk-watch.ts";
import { makeFolder, syncNames, syncPathTo } from "./folders.ts";
import { checkCase, onceUnused } from "./other-systems.ts";
import { lengthOf, sliceOf } from "./threads/chunks.ts";
import { FileSystem, type Read } from "./threads/file-system.ts";
import { callBytesMax } from "./threads/thread.ts";

/**
 * Writes up to this size run on the calling thread: they only copy into the page cache, which is faster than a switch to
 * another thread. Larger writes could stall the event loop. Syncs never run on the calling thread.
 */
const inlineBytesMax = 128 * 1024;

/** What macOS, Windows, file systems and file servers put into other programs' folders. */
const systemFile =
  /^(\._.+|\.DS_Store|\.AppleDouble|Thumbs\.db|desktop\.ini|lost\+found|\.nfs[\da-f]+|@eaDir)$/;

const remedies: Readonly<Record<DiskFault, string>> = {
  "read-only": "The file system is mounted read-only: mount it for writing, or give another folder.",
  access: "This user lacks the permission: change the owner of the folder, or its permissions.",
  unfit:
    "This file system cannot make file names durable, so files may be lost in a power failure. This is the case for folders shared with virtual machines and for some network file systems: give a folder on a disk of this machine.",
};

const faults: Readonly<Record<string, DiskFault>> = { EROFS: "read-only", EACCES: "access", EPERM: "access" };
/** The error codes with which operating systems report that they cannot sync folders. */
const unfit: readonly string[] = ["EINVAL", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

/** The error for a failed call. `at` is the absolute path, which many system errors do not contain. */
function failure(call: string, at: string, cause: unknown): DiskError {
  const { code = "", message, syscall } = cause as NodeJS.ErrnoException;
  const text = `${call} failed: ${message}${message.includes(at) ? "" : ` (${at})`}`;
  if (code === "ENOSPC" || code === "EDQUOT")
    return new DiskFullError(`${text}. Free some space there, or raise the quota.`, { cause });
  if (lacksDescriptor(cause))
    return new DiskError(`${text}. Raise the limit (ulimit -n), or find out what keeps files open.`, {
      cause,
    });
  if (code === "ENOTDIR")
    return new FileNotFoundError(`${text}. A part of the path is a file, not a folder: give another path.`, {
      cause,
    });
  if (code === "ENOENT") return new FileNotFoundError(text, { cause });
  const fault = faults[code] ?? (syscall === "fsync" && unfit.includes(code) ? "unfit" : undefined);
  return new DiskError(fault ? `${text}. ${remedies[fault]}` : text, { cause, fault });
}

async function attempt<T>(watch: DiskWatch, call: string, at: string, work: () => Promise<T>): Promise<T> {
  const end = watch.begin(call);
  try {
    return await work();
  } catch (error) {
    throw failure(call, at, error);
  } finally {
    end();
  }
}

class RealFile implements DiskFile {
  readonly path: string;
  readonly #at: string;
  readonly #system: FileSystem;
  /** -1 once the file is closed, because the system reuses the number. */
  #fd: number;
  readonly #watch: DiskWatch;
  /** Calls take effect in order. Each of these functions starts a call that waits for the previous call. */
  readonly #waiting: (() => void)[] = [];
  /** The last waiting call, if it is a batch of reads. */
  #lastReads: { readonly reads: Read[]; readonly counts: Promise<number[]>; bytes: number } | undefined;
  #isBusy = false;
  #closing: Promise<void> | undefined;

  constructor(path: string, at: string, system: FileSystem, fd: number, watch: DiskWatch) {
    this.path = path;
    this.#at = at;
    this.#system = system;
    this.#fd = fd;
    this.#watch = watch;
  }

  size(): Promise<number> {
    return this.#inOrder("size", async () => (await this.#system.call("fstat", this.#fd)).size);
  }

  read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    if (this.#isBusy && into?.length === length && Number.isSafeInteger(position) && position >= 0)
      return this.#readTogether({ position, into });
    return this.#inOrder("read", async () => {
      const bytes = into?.subarray(0, length) ?? new Uint8Array(length);
      if (bytes.length < length) throw new RangeError(`the buffer is shorter than ${length} bytes`);
      const filled = await this.#system.read(this.#fd, position, bytes);
      return filled === length ? bytes : bytes.subarray(0, filled);
    });
  }

  /** Reads that wait directly behind each other share one call, because a handover to a thread costs more than a short read. */
  #readTogether(read: Read): Promise<Uint8Array> {
    const { into } = read;
    let batch = this.#lastReads;
    if (batch === undefined || batch.bytes + into.length > callBytesMax) {
      const reads: Read[] = [];
      const counts = this.#inOrder("read", () => {
        if (this.#lastReads?.reads === reads) this.#lastReads = undefined;
        return this.#system.readEach(this.#fd, reads);
      });
      batch = this.#lastReads = { reads, counts, bytes: 0 };
    }
    batch.bytes += into.length;
    const i = batch.reads.push(read) - 1;
    return batch.counts.then((counts) => (counts[i] === into.length ? into : into.subarray(0, counts[i])));
  }

  readNow(position: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    try {
      let filled = 0;
      for (let count = -1; filled < length && count !== 0; filled += count)
        count = readSync(this.#fd, bytes, filled, length - filled, position + filled);
      return filled === length ? bytes : bytes.subarray(0, filled);
    } catch (error) {
      throw failure(`read of ${this.path}`, this.#at, error);
    }
  }

  write(position: number, chunks: readonly Uint8Array[]): Promise<void> {
    const length = lengthOf(chunks);
    if (length > inlineBytesMax || this.#isBusy || this.#closing)
      return this.#inOrder("write", () => this.#system.write(this.#fd, position, chunks));
    try {
      for (let written = 0; written < length;)
        written +=
          chunks.length === 1
            ? writeSync(this.#fd, chunks[0]!, written, length - written, position + written)
            : writevSync(this.#fd, sliceOf(chunks, written, length), position + written);
      return Promise.resolve();
    } catch (error) {
      return Promise.reject(failure(`write to ${this.path}`, this.#at, error));
    }
  }

  truncate(length: number): Promise<void> {
    return this.#inOrder("truncate", () => this.#system.call("ftruncate", this.#fd, length));
  }

  sync(): Promise<void> {
    // Every durable write waits for a sync, so this call uses few promises.
    return new Promise((resolve, reject) =>
      this.#enqueue("sync", () => {
        const call = `sync of ${this.path}`;
        const end = this.#watch.begin(call);
        const done = (error: unknown): void => {
          end();
          if (error) reject(failure(call, this.#at, error));
          else resolve();
          this.#startNext();
        };
        this.#system.call("fdatasync", this.#fd).then(() => done(undefined), done);
      }),
    );
  }

  async close(): Promise<void> {
    // Only the first caller gets the error.
    if (this.#closing) return this.#closing.catch(() => {});
    this.#closing = this.#inOrder("close", () => {
      const fd = this.#fd;
      this.#fd = -1;
      return this.#system.close(fd);
    });
    await this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #inOrder<T>(call: string, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) =>
      this.#enqueue(call, () =>
        attempt(this.#watch, `${call} of ${this.path}`, this.#at, work)
          .finally(() => this.#startNext())
          .then(resolve, reject),
      ),
    );
  }

  /** Calls `start` once all earlier calls have ended. The started call must end with `#startNext`. */
  #enqueue(call: string, start: () => void): void {
    if (this.#closing) throw new DiskError(`${call} failed: ${this.path} is closed`);
    this.#lastReads = undefined;
    if (this.#isBusy) return void this.#waiting.push(start);
    this.#isBusy = true;
    start();
  }

  #startNext(): void {
    const start = this.#waiting.shift();
    this.#isBusy = start !== undefined;
    start?.();
  }
}

class RealDisk implements Disk {
  readonly #root: string;
  readonly #system: FileSystem;
  /** Whether the names of the root folder and its parents are durable. */
  #isRootDurable = false;
  /** Folders that this process has made durable, including the names of their parents. */
  readonly #durable: Set<string> = new Set();
  readonly #watch: DiskWatch;

  constructor(root: string, onStall: OnStall | undefined) {
    this.#root = root;
    this.#system = new FileSystem(root);
    this.#watch = new DiskWatch(root, onStall);
  }

  async open(path: string, { create = false } = {}): Promise<DiskFile> {
    const at = this.#locate(path);
    return attempt(this.#watch, `open of ${path}`, at, async () => {
      await checkCase(this.#system, path, at);
      const flags = constants.O_RDWR | (create ? constants.O_CREAT : 0);
      const fd = await withDescriptor(() => this.#system.open(at, flags));
      return new RealFile(path, at, this.#system, fd, this.#watch);
    });
  }

  async list(folder: string): Promise<readonly string[]> {
    const at = this.#locate(folder);
    return attempt(this.#watch, `list of ${folder}`, at, async () => {
      try {
        return (await withDescriptor(() => this.#system.call("readdir", at)))
          .filter((name) => !systemFile.test(name))
          .sort();
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
        throw error;
      }
    });
  }

  /** Also syncs the parents of existing folders once, because their creator may have crashed before syncing them. */
  async createFolder(folder: string): Promise<void> {
    const at = this.#locate(folder);
    return attempt(this.#watch, `creation of ${folder || "the root folder"}`, at, async () => {
      await makeFolder(this.#system, this.#root, at, (made) => this.#durable.delete(made));
      await checkCase(this.#system, folder, at);
      const synced: string[] = [];
      for (let path = at; path.length > this.#root.length && !this.#durable.has(path); path = dirname(path)) {
        await syncNames(this.#system, dirname(path));
        synced.push(path);
      }
      if (!this.#isRootDurable) await syncPathTo(this.#system, this.#root);
      this.#isRootDurable = true;
      for (const path of synced) this.#durable.add(path);
    });
  }

  async rename(from: string, to: string): Promise<void> {
    const [source, target] = [this.#locate(from), this.#locate(to)];
    return attempt(this.#watch, `rename of ${from} to ${to}`, target, () =>
      onceUnused(() => this.#system.call("rename", source, target)),
    );
  }

  async remove(path: string): Promise<void> {
    const at = this.#locate(path);
    return attempt(this.#watch, `removal of ${path}`, at, async () => {
      try {
        await onceUnused(() => this.#system.call("unlink", at));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      }
    });
  }

  async syncFolder(folder: string): Promise<void> {
    const at = this.#locate(folder);
    return attempt(this.#watch, `sync of folder ${folder}`, at, () => syncNames(this.#system, at));
  }

  freeBytes(): Promise<number> {
    return attempt(this.#watch, "query of the free space", this.#root, async () => {
      const { bavail, frsize, bsize } = await this.#system.call("statfs", this.#root);
      return bavail * (frsize || bsize);
    });
  }

  #locate(path: string): string {
    return join(this.#root, checkPath(path));
  }
}

/** Options of `fileDisk`. */
export interface FileDiskOptions {
  /** Called when a call of the disk has hung for three seconds. Returns a function that is called once no call hangs. */
  readonly onStall?: (text: string) => () => void;
}

/**
 * A disk that stores its files below `root`. The first call of `createFolder` creates `root` if necessary. Symbolic links are
 * followed. Syncs are `fdatasync`, and do not wait for Node's thread pool. New files and folders are closed to users outside
 * their group. `list` leaves out the operating system's own files, such as `.DS_Store` and `._NAME`.
 */
export function fileDisk(root: string, { onStall }: FileDiskOptions = {}): Disk {
  return new RealDisk(resolve(root), onStall);
}
