const shortStringBytesMax = 255;
const firstBytes = 256;
const firstBytesMax = 65_536;
const none = Buffer.alloc(0);

/** Writes the protocol's data types. */
export class Writer {
  #bytes: Buffer = none;
  /** The size of the next buffer, based on the size of the previous output. */
  #size: number;
  at = 0;

  constructor(size: number = firstBytes) {
    this.#size = size;
  }

  /** Appends `count` bytes and returns the offset of the first appended byte. */
  room(count: number): number {
    const from = this.at;
    this.at += count;
    if (this.at > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(this.at, 2 * this.#bytes.length, this.#size));
      this.#bytes.copy(larger, 0, 0, from);
      this.#bytes = larger;
    }
    return from;
  }

  u8(value: number): void {
    const at = this.room(1);
    this.#bytes[at] = value;
  }

  u16(value: number): void {
    const at = this.room(2);
    this.#bytes.writeUInt16BE(value & 0xffff, at);
  }

  u32(value: number): void {
    const at = this.room(4);
    this.#bytes.writeUInt32BE(value >>> 0, at);
  }

  u64(value: number): void {
    const at = this.room(8);
    this.#bytes.writeUInt32BE(Math.min(0xffff_ffff, Math.floor(value / 4_294_967_296)), at);
    this.#bytes.writeUInt32BE(value % 4_294_967_296, at + 4);
  }

  i64(value: bigint): void {
    const at = this.room(8);
    this.#bytes.writeBigInt64BE(value, at);
  }

  f64(value: number): void {
    const at = this.room(8);
    this.#bytes.writeDoubleBE(value, at);
  }

  /** Truncates long text at a character boundary. */
  shortString(text: string): void {
    if (text.length <= shortStringBytesMax && this.#plain(text)) return;
    let length = Buffer.byteLength(text);
    let cut = text;
    while (length > shortStringBytesMax) {
      cut = cut.slice(0, Math.min(shortStringBytesMax, cut.length - 1)).toWellFormed();
      length = Buffer.byteLength(cut);
    }
    const at = this.room(1 + length);
    this.#bytes[at] = length;
    this.#bytes.write(cut, at + 1, length, "utf8");
  }

  /** Fast path for ASCII text. Returns false if the text is not ASCII. */
  #plain(text: string): boolean {
    const at = this.room(1 + text.length);
    this.#bytes[at] = text.length;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) {
        this.at = at;
        return false;
      }
      this.#bytes[at + 1 + i] = code;
    }
    return true;
  }

  longString(value: Uint8Array | string): void {
    const length = typeof value === "string" ? Buffer.byteLength(value) : value.length;
    this.u32(length);
    if (typeof value !== "string") return this.raw(value);
    const at = this.room(length);
    this.#bytes.write(value, at, length, "utf8");
  }

  raw(bytes: Uint8Array): void {
    const at = this.room(bytes.length);
    this.#bytes.set(bytes, at);
  }

  /** Runs `write`, and puts the length of its output before the output. */
  measured(write: () => void): void {
    const from = this.room(4);
    write();
    this.#bytes.writeUInt32BE(this.at - from - 4, from);
  }

  /** Returns the bytes and resets the writer. */
  finish(): Buffer {
    const bytes = this.#bytes.subarray(0, this.at);
    this.#size = Math.min(firstBytesMax, Math.max(firstBytes, this.at));
    this.#bytes = none;
    this.at = 0;
    return bytes;
  }
}
