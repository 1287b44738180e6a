import type { Disk, DiskFile } from "@coterie/ports";
import { DiskError } from "@coterie/storage";

/** Ends all changes to a host's folder before its lock is released. Reading, syncing and closing change nothing, and go on. */
export class WriteFence implements AsyncDisposable {
  readonly disk: Disk;
  /** The error of all refused calls. Undefined until the first of them. */
  refusal: DiskError | undefined;
  readonly #directory: string;
  #pending = 0;
  #drained: PromiseWithResolvers<void> | undefined;

  constructor(files: Disk, directory: string) {
    this.#directory = directory;
    this.disk = {
      open: async (path, options) =>
        this.#fenced(
          await (options?.create ? this.#change(() => files.open(path, options)) : files.open(path)),
        ),
      list: (folder) => files.list(folder),
      createFolder: (folder) => this.#change(() => files.createFolder(folder)),
      rename: (from, to) => this.#change(() => files.rename(from, to)),
      remove: (path) => this.#change(() => files.remove(path)),
      syncFolder: (folder) => files.syncFolder(folder),
      ...(files.freeBytes && { freeBytes: () => files.freeBytes!() }),
    };
  }

  #fenced(file: DiskFile): DiskFile {
    const { write, truncate } = file;
    file.write = (position, chunks) => this.#change(() => write.call(file, position, chunks));
    file.truncate = (length) => this.#change(() => truncate.call(file, length));
    return file;
  }

  #change<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#drained !== undefined) {
      this.refusal ??= new DiskError(
        `The host of ${this.#directory} is closed, so nothing more is written there. Close protocols and services before their host.`,
      );
      return Promise.reject(this.refusal);
    }
    const result = work();
    this.#pending++;
    result.then(this.#ended, this.#ended);
    return result;
  }

  readonly #ended = (): void => {
    if (--this.#pending === 0) this.#drained?.resolve();
  };

  /** Refuses further changes, and waits for those in progress. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#drained ??= Promise.withResolvers();
    if (this.#pending === 0) this.#drained.resolve();
    return this.#drained.promise;
  }
}
