import fs, { type Stats, type StatsFs } from "node:fs";
import { fileMode } from "../modes.ts";
import { lengthOf, sliceOf } from "./chunks.ts";
import { countOpenFiles, schedule } from "./scheduler.ts";
import { callBytesMax, isNode, type Request } from "./thread.ts";

type Status = Pick<Stats, "mode" | "size">;

/** A place in a file, and the buffer for its bytes. */
export interface Read {
  readonly position: number;
  readonly into: Uint8Array;
}

/** The functions of `node:fs` that disks use. */
interface Calls {
  fdatasync(fd: number): void;
  fsync(fd: number): void;
  fstat(fd: number): Status;
  ftruncate(fd: number, length: number): void;
  lstat(path: string): Status;
  mkdir(path: string, options: { readonly mode: number; readonly recursive?: boolean }): void;
  readdir(path: string): string[];
  realpath(path: string): string;
  rename(from: string, to: string): void;
  stat(path: string): Status & Pick<Stats, "dev" | "ino">;
  statfs(path: string): StatsFs & { readonly frsize?: number };
  unlink(path: string): void;
}

export const isFolder = ({ mode }: Status): boolean => (mode & fs.constants.S_IFMT) === fs.constants.S_IFDIR;

/** Our threads would not obey the permission model. */
const usesThreads = isNode && process.permission === undefined;
const atLoad = { fdatasync: fs.fdatasync, fsync: fs.fsync, statfs: fs.promises.statfs };

/**
 * Programs replace these functions to simulate a slow, failing or full disk, which another thread would not see. The wrappers
 * of tracers do not count: they are marked, or were there first and have the original's name.
 */
function isReplaced(name: string): boolean {
  if (name !== "fdatasync" && name !== "fsync" && name !== "statfs") return false;
  const now = name === "statfs" ? fs.promises.statfs : fs[name];
  return (now !== atLoad[name] || now.name !== name) && !("__wrapped" in now);
}

function inNodesPool({ name, args, chunks }: Request): Promise<unknown> {
  if (name === "readEach") return Promise.resolve([]);
  if (name === "statfs") return fs.promises.statfs(args[0] as string);
  if (name === "realpath") return fs.promises.realpath(args[0] as string);
  // The callers continue after a short write, so one chunk is enough.
  const bytes = chunks?.[0];
  const all = bytes ? [args[0], bytes, 0, bytes.length, args[1]] : args;
  return new Promise((resolve, reject) =>
    Reflect.get(fs, name)(...all, (error: unknown, value: unknown) =>
      error ? reject(error) : resolve(value),
    ),
  );
}

/** The file system, without Node's thread pool, which the application may fill. Calls that overlap have no order. */
export class FileSystem {
  readonly #folder: string;

  /** Calls for the same `folder` share a limit on threads. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    return this.#run(name, args);
  }

  async open(path: string, flags: string | number): Promise<number> {
    const fd = await this.#run<number>("open", [path, flags, fileMode()]);
    countOpenFiles(1);
    return fd;
  }

  /** Takes a result of `open`, once, and after all its calls have ended. The number may then belong to another file. */
  close(fd: number): Promise<void> {
    countOpenFiles(-1);
    return this.#run("close", [fd]);
  }

  /** Fills `into`, except at the end of the file. Resolves with the number of bytes. */
  async read(fd: number, position: number, into: Uint8Array): Promise<number> {
    let filled = 0;
    for (let count = -1; filled < into.length && count !== 0; filled += count)
      count = await this.#run(
        "read",
        [fd, position + filled],
        [into.subarray(filled, filled + callBytesMax)],
      );
    return filled;
  }

  /** Like several calls of `read`, with one handover to a thread. Together, several reads must fit in `callBytesMax`. */
  async readEach(fd: number, reads: readonly Read[]): Promise<number[]> {
    if (reads.length === 1) return [await this.read(fd, reads[0]!.position, reads[0]!.into)];
    const [positions, lengths] = [
      reads.map(({ position }) => position),
      reads.map(({ into }) => into.length),
    ];
    const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0));
    const counts = await this.#run<number[]>("readEach", [fd, positions, lengths], [bytes]);
    for (let i = 0, at = 0; i < reads.length; at += lengths[i++]!) {
      const { position, into } = reads[i]!;
      if (counts[i] === into.length) into.set(bytes.subarray(at, at + into.length));
      // The read was short, or there is no thread.
      else counts[i] = await this.read(fd, position, into);
    }
    return counts;
  }

  async write(fd: number, position: number, chunks: readonly Uint8Array[]): Promise<void> {
    for (let at = 0, length = lengthOf(chunks); at < length;) {
      const part = sliceOf(chunks, at, callBytesMax);
      // A program that simulates syncs must see what they cover.
      at += isReplaced("fdatasync")
        ? fs.writevSync(fd, part, position + at)
        : await this.#run<number>("write", [fd, position + at], part);
    }
  }

  /** Runs the text of a synchronous function. Resolves with undefined if there is no thread. */
  script(text: string, ...values: readonly unknown[]): Promise<unknown> {
    const request = { name: "script", args: [text, ...values], folder: this.#folder };
    return new Promise((resolve, reject) =>
      schedule({ ...request, resolve, reject, withoutThread: async () => {} }),
    );
  }

  #run<Result>(name: string, args: readonly unknown[], chunks?: readonly Uint8Array[]): Promise<Result> {
    if (!usesThreads || isReplaced(name)) return inNodesPool({ name, args, chunks }) as Promise<Result>;
    return new Promise((resolve, reject) =>
      schedule({ name, args, chunks, folder: this.#folder, resolve, reject, withoutThread: inNodesPool }),
    );
  }
}
