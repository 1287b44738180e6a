import type { Disk } from "@coterie/ports";

/** An empty file that exists while an operation of several steps is incomplete. */
export class Marker {
  readonly #folder: string;
  readonly #name: string;

  constructor(folder: string, name: string) {
    this.#folder = folder;
    this.#name = name;
  }

  async isSet(disk: Disk): Promise<boolean> {
    return (await disk.list(this.#folder)).includes(this.#name);
  }

  async set(disk: Disk): Promise<void> {
    await disk.createFolder(this.#folder);
    await (await disk.open(`${this.#folder}/${this.#name}`, { create: true }))[Symbol.asyncDispose]();
    await disk.syncFolder(this.#folder);
  }

  /** Also makes the removal durable if an earlier call was killed before it could. */
  async clear(disk: Disk): Promise<void> {
    const names = await disk.list(this.#folder);
    if (names.includes(this.#name)) await disk.remove(`${this.#folder}/${this.#name}`);
    if (names.length > 0) await disk.syncFolder(this.#folder);
  }
}
