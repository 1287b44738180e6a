import { MalformedError } from "./codes.ts";
import { DecodeCache } from "./decode-cache.ts";

const names = new DecodeCache((bytes) => Buffer.from(bytes).toString());

/** Reads the protocol's data types. Throws `MalformedError` when a value exceeds the bytes. */
export class Reader {
  readonly bytes: Buffer;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get isAtEnd(): boolean {
    return this.at >= this.bytes.length;
  }

  /** Skips `count` bytes and returns the offset of the first skipped byte. */
  skip(count: number): number {
    const from = this.at;
    this.at += count;
    if (this.at > this.bytes.length) throw new MalformedError("the data is incomplete");
    return from;
  }

  u8(): number {
    return this.bytes[this.skip(1)]!;
  }

  u16(): number {
    return this.bytes.readUInt16BE(this.skip(2));
  }

  u32(): number {
    return this.bytes.readUInt32BE(this.skip(4));
  }

  /** Loses precision above 2^53. */
  u64(): number {
    const from = this.skip(8);
    return this.bytes.readUInt32BE(from) * 4_294_967_296 + this.bytes.readUInt32BE(from + 4);
  }

  shortString(): string {
    const length = this.u8();
    const from = this.skip(length);
    return names.get(this.bytes, from, length);
  }

  /** A view into the input, not a copy. */
  longString(): Uint8Array {
    const length = this.u32();
    const from = this.skip(length);
    return this.bytes.subarray(from, from + length);
  }
}
