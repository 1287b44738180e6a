import { randomBytes } from "node:crypto";
import type { Host } from "@coterie/node-kit";

type File = Awaited<ReturnType<Host["disk"]["open"]>>;

/** Records stay in memory up to this size. */
const memoryBytesMax = 16 << 20;

/** Holds records that may be too large for memory, to read them in another order. Records are numbered from 0. */
export class Spool implements AsyncDisposable {
  readonly #host: Pick<Host, "disk">;
  readonly #bytesMax: number;
  #file: File | undefined;
  /** Where each record starts, and where the last one ends. */
  readonly #starts: number[] = [0];
  /** The number of records in the file. The others are in memory. */
  #written = 0;
  #recent: Uint8Array[] = [];

  constructor(host: Pick<Host, "disk">, bytesMax: number = memoryBytesMax) {
    this.#host = host;
    this.#bytesMax = bytesMax;
  }

  /** The caller must wait for the promise, if there is one. */
  add(record: Uint8Array): Promise<void> | undefined {
    const end = this.#starts.at(-1)! + record.length;
    this.#starts.push(end);
    this.#recent.push(record);
    return end - this.#starts[this.#written]! > this.#bytesMax ? this.#write() : undefined;
  }

  async #write(): Promise<void> {
    if (this.#file === undefined) {
      const path = `etcd-snapshot-${randomBytes(12).toString("hex")}`;
      this.#file = await this.#host.disk.open(path, { create: true });
      // The open file stays usable, and a crash leaves nothing behind.
      await this.#host.disk.remove(path);
    }
    if (this.#file.readNow === undefined) return;
    await this.#file.write(this.#starts[this.#written]!, [Buffer.concat(this.#recent)]);
    this.#written += this.#recent.length;
    this.#recent = [];
  }

  get(number: number): Uint8Array {
    if (number >= this.#written) return this.#recent[number - this.#written]!;
    const start = this.#starts[number]!;
    return this.#file!.readNow!(start, this.#starts[number + 1]! - start);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}
