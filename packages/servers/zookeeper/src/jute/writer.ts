const shortMax = 32;

/** Encodes jute: see `JuteReader`. */
export class JuteWriter {
  #bytes: Buffer;
  #at = 0;

  /** `bytes`: the expected size. */
  constructor(bytes = 256) {
    this.#bytes = Buffer.allocUnsafe(bytes);
  }

  #room(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(this.#at, 2 * this.#bytes.length));
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    return at;
  }

  byte(value: number): this {
    const at = this.#room(1);
    this.#bytes[at] = value;
    return this;
  }

  int(value: number): this {
    const at = this.#room(4);
    const bytes = this.#bytes;
    bytes[at] = value >> 24;
    bytes[at + 1] = value >> 16;
    bytes[at + 2] = value >> 8;
    bytes[at + 3] = value;
    return this;
  }

  long(value: bigint | number): this {
    if (typeof value === "number") return this.int(Math.floor(value / 2 ** 32)).int(value);
    const at = this.#room(8);
    this.#bytes.writeBigInt64BE(BigInt.asIntN(64, value), at);
    return this;
  }

  bool(value: boolean): this {
    return this.byte(value ? 1 : 0);
  }

  buffer(value: Uint8Array | null): this {
    if (value === null) return this.int(-1);
    return this.int(value.length).raw(value);
  }

  text(value: string): this {
    if (value.length <= shortMax && this.#ascii(value)) return this;
    const length = Buffer.byteLength(value);
    this.int(length);
    const at = this.#room(length);
    this.#bytes.write(value, at, length);
    return this;
  }

  /** Writes a text if it has only ASCII characters. For short texts, this is faster than two calls into Node. */
  #ascii(value: string): boolean {
    const start = this.#at;
    const at = this.int(value.length).#room(value.length);
    const bytes = this.#bytes;
    let all = 0;
    for (let i = 0; i < value.length; i++) {
      all |= value.charCodeAt(i);
      bytes[at + i] = value.charCodeAt(i);
    }
    if (all >= 0x80) this.#at = start;
    return all < 0x80;
  }

  vector<T>(items: readonly T[], item: (value: T) => void): this {
    this.int(items.length);
    for (const value of items) item(value);
    return this;
  }

  /** Appends encoded bytes. */
  raw(value: Uint8Array): this {
    const at = this.#room(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#at);
  }
}
