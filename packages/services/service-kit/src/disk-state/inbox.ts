import { dirname } from "node:path";
import type { StateDisk } from "@coterie/ports";
import type { FileTransfer } from "@coterie/state-machine";
import { openCopy } from "./file-copies.ts";

type FileInbox = NonNullable<FileTransfer["inbox"]>;

/** One file may be arriving, while the log keeps a second one and a third one is being installed. A receipt is one of these endings. */
const endings = [".received-1", ".received-2", ".received-3"] as const;

/** The files that other members have sent. They lie next to the state, so a rename installs them. */
export class Inbox implements FileInbox {
  readonly #disk: StateDisk;
  readonly #path: string;
  #arriving: string | undefined;
  #kept: string | undefined;
  #installing: string | undefined;
  #sweeping: Promise<unknown> = Promise.resolve();

  constructor(disk: StateDisk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  async begin(): ReturnType<FileInbox["begin"]> {
    const folder = dirname(this.#path);
    this.#arriving = undefined;
    const ending = endings.find((one) => !this.#isUsed(this.#path + one))!;
    await this.#sweep();
    await this.#disk.createFolder(folder);
    this.#arriving = this.#path + ending;
    const file = await openCopy(this.#disk, this.#arriving);
    let closing: Promise<void> | undefined;
    return {
      write: (chunk) => file.write(chunk),
      finish: async () => {
        await file.sync();
        closing = file.close();
        await closing;
        await this.#disk.syncFolder(folder);
        return Buffer.from(ending);
      },
      abort: async () => {
        // The caller already has the error of a failed write.
        await (closing ?? file.close()).catch(() => {});
        this.#arriving = undefined;
        await this.#sweep();
      },
    };
  }

  keepOnly(receipt: Uint8Array | undefined): Promise<void> {
    this.#kept = receipt && this.pathOf(receipt);
    if (this.#kept === this.#arriving) this.#arriving = undefined;
    return this.#sweep();
  }

  /** Undefined if the bytes are no receipt. */
  pathOf(bytes: Uint8Array): string | undefined {
    const ending = endings.find((one) => Buffer.from(one).equals(bytes));
    return ending && this.#path + ending;
  }

  /** Keeps a file until `install` has ended, even if a newer one arrives. */
  async hold<Result>(path: string, install: () => Promise<Result>): Promise<Result> {
    this.#installing = path;
    try {
      await this.#sweeping;
      return await install();
    } finally {
      this.#installing = undefined;
      await this.#sweep();
    }
  }

  #isUsed(path: string): boolean {
    return [this.#arriving, this.#kept, this.#installing].includes(path);
  }

  /** Removes the unused files. */
  #sweep(): Promise<void> {
    const swept = this.#sweeping.then(async () => {
      for (const path of endings.map((ending) => this.#path + ending))
        for (const file of [`${path}-wal`, `${path}-shm`, path])
          if (!this.#isUsed(path) && this.#disk.stat(file)) await this.#disk.remove(file);
    });
    this.#sweeping = swept.catch(() => {});
    return swept;
  }
}
