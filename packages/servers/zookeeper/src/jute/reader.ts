/** A record does not match its type. */
export class MarshallingError extends Error {
  override readonly name = "MarshallingError";
}

const shortMax = 15;
/** Short texts that were decoded recently, by their hash. */
const recent: string[] = Array.from({ length: 1_024 }, () => "");

/** Decodes jute, ZooKeeper's record format: fields without tags, big-endian integers, and length -1 for null. */
export class JuteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  rest(): Uint8Array {
    return this.#bytes.subarray(this.#at);
  }

  #take(length: number): number {
    if (length > this.left)
      throw new MarshallingError(`a field has ${length} bytes, but only ${this.left} are left`);
    const at = this.#at;
    this.#at += length;
    return at;
  }

  int(): number {
    const at = this.#take(4);
    const bytes = this.#bytes;
    return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  }

  long(): bigint {
    return this.#bytes.readBigInt64BE(this.#take(8));
  }

  bool(): boolean {
    return this.#bytes[this.#take(1)] !== 0;
  }

  /** A view into the input, which keeps the whole input in memory. */
  view(): Uint8Array {
    const length = Math.max(0, this.int());
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** Unlike `view`, distinguishes null from an empty buffer. */
  buffer(): Uint8Array | null {
    const length = this.int();
    if (length < 0) return null;
    const at = this.#take(length);
    return Uint8Array.prototype.slice.call(this.#bytes, at, at + length);
  }

  text(): string {
    const length = this.int();
    if (length < 0) return "";
    const at = this.#take(length);
    return length <= shortMax ? this.#shortText(at, length) : this.#bytes.toString("utf8", at, at + length);
  }

  /** Schemes, ids and names of connections repeat in every write. Comparing them is cheaper than decoding them. */
  #shortText(at: number, length: number): string {
    const bytes = this.#bytes;
    let hash = 0;
    for (let i = 0; i < length; i++) hash = (hash * 31 + bytes[at + i]!) | 0;
    const slot = hash & (recent.length - 1);
    const known = recent[slot]!;
    let same = 0;
    while (same < length && bytes[at + same]! < 0x80 && bytes[at + same] === known.charCodeAt(same)) same++;
    if (same === length && known.length === length) return known;
    recent[slot] = bytes.toString("utf8", at, at + length);
    return recent[slot];
  }

  vector<T>(item: () => T): T[] {
    const length = this.int();
    // Each item takes at least one byte, so an invalid length is detected before a list is allocated.
    if (length > this.left)
      throw new MarshallingError(`a list has ${length} items, but only ${this.left} bytes are left`);
    const items: T[] = [];
    for (let i = 0; i < length; i++) items.push(item());
    return items;
  }
}
