import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { checksum, elementBytes, headBytes, kinds, magic } from "./bolt.ts";

const digestBytes = 32;
const depthMax = 64;

/** Reads the buckets of a bbolt file page by page. Throws if the file is damaged. */
export class BoltReader implements Disposable {
  readonly #file: number;
  readonly #bytes: number;
  #pageBytes = 0;
  readonly #buckets: Map<string, Buffer> = new Map();

  constructor(path: string) {
    this.#file = openSync(path, "r");
    try {
      this.#bytes = fstatSync(this.#file).size;
      // A snapshot ends with its checksum. A file from etcd's data folder has none.
      if (this.#bytes % 512 === digestBytes) this.#checkDigest();
      for (const [name, value] of this.#walk(this.#page(this.#root()), 0))
        this.#buckets.set(String(name), value);
    } catch (error) {
      closeSync(this.#file);
      throw error;
    }
  }

  has(bucket: string): boolean {
    return this.#buckets.has(bucket);
  }

  /** The items of a bucket in order; none if the bucket does not exist. */
  *items(bucket: string): Iterable<readonly [key: Buffer, value: Buffer]> {
    const value = this.#buckets.get(bucket);
    if (value === undefined) return;
    const root = Number(value.readBigUInt64LE(0));
    // The only page of a small bucket follows its head.
    yield* this.#walk(root === 0 ? value.subarray(headBytes) : this.#page(root), 0);
  }

  #read(at: number, length: number): Buffer {
    if (at + length > this.#bytes) throw new Error("the file is too short");
    const bytes = Buffer.alloc(length);
    readSync(this.#file, bytes, 0, length, at);
    return bytes;
  }

  #checkDigest(): void {
    const [hash, end] = [createHash("sha256"), this.#bytes - digestBytes];
    for (let at = 0; at < end; at += 1 << 20) hash.update(this.#read(at, Math.min(1 << 20, end - at)));
    if (!hash.digest().equals(this.#read(end, digestBytes))) throw new Error("its checksum is wrong");
  }

  /** The root page of the latest transaction whose meta page is complete. */
  #root(): number {
    const first = this.#read(headBytes, 64);
    if (first.readUInt32LE(0) !== magic) throw new Error("it is not a database of etcd");
    this.#pageBytes = first.readUInt32LE(8);
    const [latest] = [first, this.#read(this.#pageBytes + headBytes, 64)]
      .filter((meta) => checksum(meta.subarray(0, 56)) === meta.readBigUInt64LE(56))
      .sort((a, b) => Number(b.readBigUInt64LE(48) - a.readBigUInt64LE(48)));
    if (latest === undefined) throw new Error("both meta pages are damaged");
    return Number(latest.readBigUInt64LE(16));
  }

  #page(id: number): Buffer {
    const page = this.#read(id * this.#pageBytes, this.#pageBytes);
    if (page.readBigUInt64LE(0) !== BigInt(id)) throw new Error(`page ${id} is damaged`);
    const overflow = page.readUInt32LE(12);
    return overflow === 0 ? page : this.#read(id * this.#pageBytes, (1 + overflow) * this.#pageBytes);
  }

  *#walk(page: Buffer, depth: number): Iterable<readonly [Buffer, Buffer]> {
    const kind = page.readUInt16LE(8);
    if (depth > depthMax || (kind !== kinds.branch && kind !== kinds.leaf))
      throw new Error("a tree is damaged");
    for (let i = 0; i < page.readUInt16LE(10); i++) {
      const element = headBytes + elementBytes * i;
      if (kind === kinds.branch) {
        yield* this.#walk(this.#page(Number(page.readBigUInt64LE(element + 8))), depth + 1);
        continue;
      }
      const keyAt = element + page.readUInt32LE(element + 4);
      const valueAt = keyAt + page.readUInt32LE(element + 8);
      const end = valueAt + page.readUInt32LE(element + 12);
      if (end > page.length) throw new Error("an item is damaged");
      yield [page.subarray(keyAt, valueAt), page.subarray(valueAt, end)];
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }
}
