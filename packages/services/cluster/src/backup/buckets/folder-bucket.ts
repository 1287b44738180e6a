import { randomBytes } from "node:crypto";
import { fsync } from "node:fs";
import {
  type FileHandle,
  link,
  mkdir,
  open,
  readdir,
  readFile,
  rm,
  rmdir,
  stat,
  unlink,
} from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { systemClock } from "@coterie/node-kit";
import { type Bucket, RefusedError } from "./bucket.ts";
import { nearestExisting } from "./folder-checks.ts";

const temporaryFolder = "tmp";
/** A temporary file of this age was left by a process that has crashed. */
const abandonedMs = 3_600_000;

const lastingCodes: readonly string[] = [
  "EACCES",
  "EPERM",
  "EROFS",
  "ENOTDIR",
  "EISDIR",
  "ENOTSUP",
  "ENOSYS",
];

const unless =
  (...codes: readonly string[]) =>
  (error: NodeJS.ErrnoException): undefined => {
    if (!codes.includes(error.code ?? "")) throw error;
  };

const canSyncFolders = process.platform !== "win32";

/** Under Yarn's Plug'n'Play, file handles have no working `sync`. */
const sync = ({ fd }: FileHandle): Promise<void> => promisify(fsync)(fd);

/** A folder as a bucket. Its file system must have hard links. */
export class FolderBucket implements Bucket {
  readonly url: string;
  /** The signals of the calls that have not returned. */
  readonly #running: Set<{ readonly signal: AbortSignal }> = new Set();
  #isTidy = false;
  /** The file system on which the folder last had content. */
  #device: number | undefined;

  constructor(path: string) {
    this.url = path;
  }

  /** A call to a file system that hangs cannot be ended. More such calls would take the threads that the node's own disk needs. */
  async #run<Value>(signal: AbortSignal, act: () => Promise<Value>): Promise<Value> {
    if ([...this.#running].some((call) => call.signal.aborted))
      throw new Error("An earlier call to the file system has not returned.");
    const call = { signal };
    this.#running.add(call);
    try {
      const value = await act();
      if (this.#device === undefined) await this.#demandMounted();
      return value;
    } catch (cause) {
      const { code = "", message, syscall } = cause as NodeJS.ErrnoException;
      if (!lastingCodes.includes(code)) throw cause;
      const advice = syscall === "link" ? " The folder's file system must have hard links." : "";
      throw new RefusedError(`${message}.${advice}`, { cause });
    } finally {
      this.#running.delete(call);
    }
  }

  /** Without its disk, the folder looks missing or empty, and new files would fill another disk. */
  async #demandMounted(): Promise<undefined> {
    const names = await readdir(this.url).catch(unless("ENOENT"));
    const { dev } = await stat(await nearestExisting(this.url));
    if (names?.length) this.#device = dev;
    else if (dev !== (this.#device ?? dev)) throw new Error("Its disk is no longer mounted. Mount it again.");
  }

  create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean> {
    return this.#run(signal, async () => {
      const [path, temporary] = [
        join(this.url, name),
        join(this.url, temporaryFolder, randomBytes(18).toString("hex")),
      ];
      if (!this.#isTidy) await this.#tidy();
      // Few steps wait for each other, because each waits for a turn of a busy event loop.
      const opening = [
        this.#open(temporary, "wx", dirname(temporary)),
        this.#open(dirname(path), "r", dirname(path)),
      ] as const;
      try {
        const [file, folder] = await Promise.all(opening);
        for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at)).bytesWritten;
        await sync(file);
        // Unlike a rename, a link fails if the name exists.
        if (!(await link(temporary, path).then(() => true, unless("EEXIST")))) return false;
        if (canSyncFolders) await sync(folder);
        return true;
      } finally {
        const closed = opening.map(async (handle) => (await handle).close());
        await Promise.allSettled([...closed, opening[0].then(() => unlink(temporary))]);
      }
    });
  }

  /** Creates `folder` if the path cannot be opened without it. */
  async #open(path: string, flags: string, folder: string): Promise<FileHandle> {
    const handle = await open(path, flags, 0o600).catch(unless("ENOENT"));
    if (handle) return handle;
    await this.#demandMounted();
    const first = await mkdir(folder, { recursive: true, mode: 0o700 });
    for (let made = folder; canSyncFolders && first && made.length >= first.length; made = dirname(made)) {
      const parent = await open(dirname(made));
      await sync(parent).finally(() => parent.close());
    }
    return open(path, flags, 0o600);
  }

  async #tidy(): Promise<void> {
    const folder = join(this.url, temporaryFolder);
    for (const name of (await readdir(folder).catch(unless("ENOENT"))) ?? []) {
      const file = await stat(join(folder, name)).catch(unless("ENOENT"));
      if (/^[\da-f]{36}$/.test(name) && file?.isFile() && file.mtimeMs < systemClock().wall() - abandonedMs)
        await rm(join(folder, name), { force: true });
    }
    this.#isTidy = true;
  }

  read(name: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#run(
      signal,
      async () => (await readFile(join(this.url, name)).catch(unless("ENOENT"))) ?? this.#demandMounted(),
    );
  }

  list(folder: string, after: string, signal: AbortSignal): Promise<readonly string[]> {
    return this.#run(signal, async () => {
      const names = await this.#list(folder, after);
      if (names.length === 0) await this.#demandMounted();
      return names;
    });
  }

  /** Lists the files of the first folder that has any. */
  async #list(folder: string, after: string): Promise<readonly string[]> {
    const entries = await readdir(join(this.url, folder), { withFileTypes: true }).catch(unless("ENOENT"));
    const names = (entries ?? []).map((one) => `${folder}${one.name}${one.isDirectory() ? "/" : ""}`).sort();
    const files: string[] = [];
    for (const name of names) {
      if (!name.endsWith("/")) {
        if (name > after) files.push(name);
      } else if (files.length > 0) break;
      else if (name > after || after.startsWith(name)) {
        const inner = await this.#list(name, after);
        if (inner.length > 0) return inner;
      }
    }
    return files;
  }

  remove(name: string, signal: AbortSignal): Promise<void> {
    return this.#run(signal, async () => {
      const path = join(this.url, name);
      await rm(path, { force: true });
      await rmdir(dirname(path)).catch(unless("ENOTEMPTY", "EEXIST", "ENOENT"));
    });
  }
}
