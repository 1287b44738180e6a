import { writeSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";

const fileBytes = 4 * 1024 * 1024;

/** A cheap way to store decisions by hand: a file of fixed size, and one sync for all waiting callers. Nothing reads it. */
export class DecisionFile implements AsyncDisposable {
  readonly #file: FileHandle;
  #position = 0;
  #waiting = "";
  #synced: Promise<void> = Promise.resolve();

  private constructor(file: FileHandle) {
    this.#file = file;
  }

  static async create(path: string): Promise<DecisionFile> {
    const file = await open(path, "w");
    await file.writeFile(new Uint8Array(fileBytes));
    await file.sync();
    return new DecisionFile(file);
  }

  /** Resolves once the name of the transaction is durable. */
  store(name: string): Promise<void> {
    if (this.#waiting === "") this.#synced = this.#synced.then(() => this.#flush());
    this.#waiting += `${name}\n`;
    return this.#synced;
  }

  #flush(): Promise<void> {
    if (this.#position + this.#waiting.length > fileBytes) this.#position = 0;
    this.#position += writeSync(this.#file.fd, this.#waiting, this.#position);
    this.#waiting = "";
    return this.#file.datasync();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.close();
  }
}
