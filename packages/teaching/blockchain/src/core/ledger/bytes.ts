import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { RefusedError } from "../../errors.ts";

/** Writes integers of fixed width, little-endian as in headers. */
export class ByteWriter {
  #buffer = new Uint8Array(256);
  #view = new DataView(this.#buffer.buffer);
  #length = 0;

  #grow(by: number): number {
    const at = this.#length;
    this.#length += by;
    if (this.#length > this.#buffer.length) {
      const larger = new Uint8Array(2 * this.#length);
      larger.set(this.#buffer);
      this.#buffer = larger;
      this.#view = new DataView(larger.buffer);
    }
    return at;
  }

  uint16(value: number): void {
    const at = this.#grow(2);
    this.#view.setUint16(at, value, true);
  }

  uint32(value: number): void {
    const at = this.#grow(4);
    this.#view.setUint32(at, value, true);
  }

  uint64(value: number): void {
    const at = this.#grow(8);
    this.#view.setBigUint64(at, BigInt(value), true);
  }

  bytes(value: Uint8Array): void {
    const at = this.#grow(value.length);
    this.#buffer.set(value, at);
  }

  hex(value: string): void {
    this.bytes(hexToBytes(value));
  }

  finish(): Uint8Array {
    return this.#buffer.slice(0, this.#length);
  }
}

/** Reads data from untrusted peers. Invalid data results in a `RefusedError` and cannot cause large allocations. */
export class ByteReader {
  readonly #buffer: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer;
    this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
  }

  #take(count: number): number {
    const at = this.#at;
    if (count > this.#buffer.length - at)
      throw new RefusedError("malformed", `The data is ${count - this.#buffer.length + at} bytes too short.`);
    this.#at += count;
    return at;
  }

  uint16(): number {
    return this.#view.getUint16(this.#take(2), true);
  }

  uint32(): number {
    return this.#view.getUint32(this.#take(4), true);
  }

  uint64(): number {
    const value = this.#view.getBigUint64(this.#take(8), true);
    if (value > BigInt(Number.MAX_SAFE_INTEGER))
      throw new RefusedError("amount", `The amount ${value} is above the maximum, 2^53 - 1.`);
    return Number(value);
  }

  /** Returns a view of the buffer. Copy the bytes if you keep them. */
  bytes(count: number): Uint8Array {
    const at = this.#take(count);
    return this.#buffer.subarray(at, at + count);
  }

  hex(count: number): string {
    return bytesToHex(this.bytes(count));
  }

  /** Reads `count` items of at least `bytesEach` bytes. Rejects impossible counts before it allocates memory. */
  list<Item>(count: number, bytesEach: number, read: () => Item): Item[] {
    const from = this.#at;
    this.#take(count * bytesEach);
    this.#at = from;
    return Array.from({ length: count }, read);
  }

  end(): void {
    if (this.#at < this.#buffer.length)
      throw new RefusedError("malformed", `The data is ${this.#buffer.length - this.#at} bytes too long.`);
  }
}
