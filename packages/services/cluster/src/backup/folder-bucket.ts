import { randomBytes } from "node:crypto";
import { fsync } from "node:fs";
import { link, mkdir, open, readdir, readFile, rm, rmdir, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { systemClock } from "@coterie/host";
import type { Bucket } from "./bucket.ts";

const temporaryFolder = "tmp";
/** A temporary file of this age was left by a process that has crashed. */
const abandonedMs = 3_600_000;

const unless =
  (...codes: readonly string[]) =>
  (error: NodeJS.ErrnoException): undefined => {
    if (!codes.includes(error.code ?? "")) throw error;
  };

async function syncFolder(path: string): Promise<void> {
  if (process.platform === "win32") return;
  const folder = await open(path);
  await promisify(fsync)(folder.fd).finally(() => folder.close());
}

/** A folder as a bucket. Its file system must have hard links. */
export class FolderBucket implements Bucket {
  readonly url: string;
  /** The signals of the calls that have not returned. */
  readonly #running: Set<{ readonly signal: AbortSignal }> = new Set();
  #isTidy = false;

  constructor(path: string) {
    this.url = path;
  }

  /** A call to a file system that hangs cannot be ended. More such calls would take the threads that the node's own disk needs. */
  async #run<Value>(signal: AbortSignal, act: () => Promise<Value>): Promise<Value> {
    if ([...this.#running].some((call) => call.signal.aborted))
      throw new Error("An earlier call to the file system has not returned.");
    const call = { signal };
    this.#running.add(call);
    return act().finally(() => this.#running.delete(call));
  }

  create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean> {
    return this.#run(signal, async () => {
      const [path, temporary] = [
        join(this.url, name),
        join(this.url, temporaryFolder, randomBytes(18).toString("hex")),
      ];
      const inFolder = async (file: string, act: () => Promise<void>): Promise<void> =>
        act().catch(async (error: NodeJS.ErrnoException) => {
          unless("ENOENT")(error);
          await this.#makeFolder(dirname(file));
          await act();
        });
      if (!this.#isTidy) await this.#tidy();
      try {
        await inFolder(temporary, () => writeFile(temporary, bytes, { mode: 0o600, flush: true }));
        // Unlike a rename, a link fails if the name exists.
        await inFolder(path, () => link(temporary, path));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).syscall !== "link") throw error;
        return unless("EEXIST")(error as Error) ?? false;
      } finally {
        await rm(temporary, { force: true });
      }
      await syncFolder(dirname(path));
      return true;
    });
  }

  async #makeFolder(path: string): Promise<void> {
    const first = await mkdir(path, { recursive: true, mode: 0o700 });
    for (let made = path; first !== undefined && made.length >= first.length; made = dirname(made))
      await syncFolder(dirname(made));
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
    return this.#run(signal, () => readFile(join(this.url, name)).catch(unless("ENOENT")));
  }

  list(folder: string, after: string, signal: AbortSignal): Promise<readonly string[]> {
    return this.#run(signal, () => this.#list(folder, after));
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
