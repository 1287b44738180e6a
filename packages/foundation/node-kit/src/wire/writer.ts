import { BinaryWriter, type WireType } from "@bufbuild/protobuf/wire";
import { halvesOf } from "./int64.ts";

/** A `bytes` field whose content was not copied. */
export interface Lent {
  /** The position of the content, after its length prefix. */
  at: number;
  readonly bytes: Uint8Array;
}

const slabBytesMin = 1024;
/** The maximum buffer size: eight default frames. When a buffer is full, the open frame is copied to the next buffer. */
const slabBytesMax = 512 * 1024;
/** Up to this length, copying bytes in a loop is faster than calling native code. */
const loopBytesMax = 24;
const asciiLengthMax = 48;

/** Browsers have no `Buffer`. There, the writer uses and returns plain arrays of bytes. */
const NodeBuffer: typeof Buffer | undefined = globalThis.Buffer;
const allocate = (bytes: number): Buffer =>
  NodeBuffer?.allocUnsafeSlow(bytes) ?? (new Uint8Array(bytes) as Buffer);
const floatBits = /* @__PURE__ */ new DataView(/* @__PURE__ */ new ArrayBuffer(8));

/**
 * A faster `BinaryWriter` with the same output, for long series of messages. It writes 64-bit integers without BigInt and
 * strings without an intermediate view, and `cut` returns the written bytes without copying them.
 *
 * Memory returned by `cut` is not overwritten until it is passed to `reuse`, so a socket can keep reading it.
 */
export class FastWriter extends BinaryWriter {
  #buffer: Buffer;
  /** Where the bytes since the last `cut` begin. All positions in the public API are relative to this position. */
  #start = 0;
  #at = 0;
  /** The length of recent frames. The next buffer has room for several of them. */
  #typical = 0;
  /** The buffer of the maximum size that has become full since the last call of `takeFilled`, if any. */
  #filled: Buffer | undefined;
  #spare: Buffer[] = [];
  /** Positions of the open length prefixes, innermost last. */
  readonly #forks: number[] = [];
  /** `bytes` fields of this length and longer are not copied. */
  #lentMin = Number.POSITIVE_INFINITY;
  #lent: Lent[] = [];
  #lentBytes = 0;

  /** `capacityBytes` is the initial size of the buffer, which grows as needed. */
  constructor(capacityBytes: number = slabBytesMin) {
    super();
    this.#buffer = allocate(capacityBytes);
  }

  /** The number of bytes written since the last `cut` or `finish`. */
  get length(): number {
    return this.#at - this.#start;
  }

  /** Discards everything written after the given length, and all open forks. */
  rewind(length: number): void {
    this.#at = this.#start + length;
    this.#forks.length = 0;
    while (this.#lent.length > 0 && this.#lent.at(-1)!.at > length)
      this.#lentBytes -= this.#lent.pop()!.bytes.length;
  }

  /** Adds `bytes` fields of at least this length to `lent` from now on, instead of copying them. */
  lendFrom(bytesMin: number): void {
    this.#lentMin = bytesMin;
  }

  /** The fields that were not copied since the last `cut`. */
  get lent(): readonly Readonly<Lent>[] {
    return this.#lent;
  }

  /** The total length of the fields in `lent`, which `length` does not include. */
  get lentBytes(): number {
    return this.#lentBytes;
  }

  /** Returns the written bytes without copying them, and without the lent fields. The writer continues after these bytes. */
  cut(): Buffer {
    const bytes = this.#buffer.subarray(this.#start, this.#at);
    if (this.#lent.length > 0) this.#lent = [];
    this.#lentBytes = 0;
    this.#start = this.#at;
    this.#typical = Math.max(bytes.length, this.#typical - (this.#typical >>> 4));
    return bytes;
  }

  /**
   * Returns the buffer that was filled since the last call, if any. It may contain bytes returned by earlier calls of `cut`,
   * but none that later calls will return. Small buffers are left to the garbage collector.
   */
  takeFilled(): Buffer | undefined {
    const filled = this.#filled;
    this.#filled = undefined;
    return filled;
  }

  /**
   * Makes a filled buffer available for reuse. Call this once nothing reads from the buffer any more. Reusing a buffer is
   * cheaper than allocating one, because the system must clear new memory and the garbage collector must free it.
   */
  reuse(filled: Buffer): void {
    this.#spare.push(filled);
  }

  forgetSpare(): void {
    if (this.#spare.length > 0) this.#spare = [];
  }

  /** Reserves room for a little-endian 32-bit number, which `patch32` writes later. Returns its position. */
  reserve32(): number {
    if (this.#at + 4 > this.#buffer.length) this.#grow(4);
    const position = this.#at - this.#start;
    this.#at += 4;
    return position;
  }

  patch32(position: number, value: number): void {
    const buffer = this.#buffer;
    const at = this.#start + position;
    buffer[at] = value;
    buffer[at + 1] = value >>> 8;
    buffer[at + 2] = value >>> 16;
    buffer[at + 3] = value >>> 24;
  }

  override finish(): Uint8Array<ArrayBuffer> {
    const bytes = new Uint8Array(this.length);
    bytes.set(this.#buffer.subarray(this.#start, this.#at));
    this.rewind(0);
    return bytes;
  }

  override fork(): this {
    if (this.#at + 1 > this.#buffer.length) this.#grow(1);
    this.#forks.push(this.#at - this.#start);
    this.#at++;
    return this;
  }

  override join(): this {
    const fork = this.#forks.pop();
    if (fork === undefined) throw new Error("invalid state, fork stack empty");
    const length = this.length - fork - 1;
    if (length < 0x80) {
      this.#buffer[this.#start + fork] = length;
      return this;
    }
    // One byte was reserved for the length. If it needs more, the payload is moved.
    const extra = length < 0x4000 ? 1 : length < 0x20_0000 ? 2 : length < 0x1000_0000 ? 3 : 4;
    if (this.#at + extra > this.#buffer.length) this.#grow(extra);
    const from = this.#start + fork + 1;
    this.#buffer.copyWithin(from + extra, from, this.#at);
    for (let i = this.#lent.length - 1; i >= 0 && this.#lent[i]!.at > fork; i--) this.#lent[i]!.at += extra;
    const end = this.#at + extra;
    this.#at = from - 1;
    this.#varint32(length);
    this.#at = end;
    return this;
  }

  override tag(fieldNo: number, type: WireType): this {
    return this.uint32(((fieldNo << 3) | type) >>> 0);
  }

  override raw(chunk: Uint8Array): this {
    const length = chunk.length;
    if (this.#at + length > this.#buffer.length) this.#grow(length);
    if (length <= loopBytesMax) {
      const buffer = this.#buffer;
      let at = this.#at;
      for (let i = 0; i < length; i++) buffer[at++] = chunk[i]!;
      this.#at = at;
    } else {
      this.#buffer.set(chunk, this.#at);
      this.#at += length;
    }
    return this;
  }

  override uint32(value: number): this {
    if (value >>> 0 !== value) throw new Error(`invalid uint32: ${value}`);
    if (this.#at + 5 > this.#buffer.length) this.#grow(5);
    if (value < 0x80) this.#buffer[this.#at++] = value;
    else this.#varint32(value);
    return this;
  }

  override int32(value: number): this {
    // On the wire, -0 is an ordinary 0.
    if ((value | 0) !== value) throw new Error(`invalid int32: ${value}`);
    if (value >= 0) return this.uint32(value + 0);
    return this.#varint64(value >>> 0, 0xffff_ffff);
  }

  override bool(value: boolean): this {
    if (this.#at + 1 > this.#buffer.length) this.#grow(1);
    this.#buffer[this.#at++] = value ? 1 : 0;
    return this;
  }

  override bytes(value: Uint8Array): this {
    if (value.length !== value.byteLength) throw new TypeError("invalid bytes: use a Uint8Array");
    this.uint32(value.byteLength);
    if (value.byteLength < this.#lentMin) return this.raw(value);
    this.#lent.push({ at: this.length, bytes: value });
    this.#lentBytes += value.byteLength;
    return this;
  }

  override string(text: string): this {
    const value = typeof text === "string" ? text : String(text);
    const length = value.length;
    if (this.#at + length * 3 + 5 > this.#buffer.length) this.#grow(length * 3 + 5);
    const buffer = this.#buffer;
    if (length <= asciiLengthMax) {
      let at = this.#at;
      buffer[at++] = length;
      let i = 0;
      for (; i < length; i++) {
        const unit = value.charCodeAt(i);
        if (unit > 0x7f) break;
        buffer[at++] = unit;
      }
      if (i === length) {
        this.#at = at;
        return this;
      }
    }
    // The length precedes the text but is known only afterwards: guess its width, and move the text if the guess is wrong.
    const start = this.#at;
    const guess = varint32Length(length);
    const written = NodeBuffer
      ? buffer.write(value, start + guess, length * 3, "utf8")
      : new TextEncoder().encodeInto(value, buffer.subarray(start + guess)).written;
    const width = varint32Length(written);
    if (width !== guess) buffer.copyWithin(start + width, start + guess, start + guess + written);
    this.#varint32(written);
    this.#at = start + width + written;
    return this;
  }

  override float(value: number): this {
    if (typeof value !== "number" || (!Number.isFinite(Math.fround(value)) && Number.isFinite(value)))
      throw new Error(`invalid float32: ${value}`);
    floatBits.setFloat32(0, value, true);
    return this.#word(floatBits.getInt32(0, true));
  }

  override double(value: number): this {
    floatBits.setFloat64(0, value, true);
    return this.#word(floatBits.getInt32(0, true)).#word(floatBits.getInt32(4, true));
  }

  override fixed32(value: number): this {
    if (value >>> 0 !== value) throw new Error(`invalid uint32: ${value}`);
    return this.#word(value);
  }

  override sfixed32(value: number): this {
    if ((value | 0) !== value) throw new Error(`invalid int32: ${value}`);
    return this.#word(value);
  }

  override sint32(value: number): this {
    if ((value | 0) !== value) throw new Error(`invalid int32: ${value}`);
    return this.uint32(((value << 1) ^ (value >> 31)) >>> 0);
  }

  override fixed64(value: string | number | bigint): this {
    if (isCounter(value)) return this.#word(value).#word(value / 0x1_0000_0000);
    const { lo, hi } = halvesOf(value, "uint64");
    return this.#word(lo).#word(hi);
  }

  override sfixed64(value: string | number | bigint): this {
    if (isCounter(value)) return this.#word(value).#word(value / 0x1_0000_0000);
    const { lo, hi } = halvesOf(value, "int64");
    return this.#word(lo).#word(hi);
  }

  override uint64(value: string | number | bigint): this {
    if (isCounter(value)) return this.#varint64(value >>> 0, Math.floor(value / 0x1_0000_0000));
    const { lo, hi } = halvesOf(value, "uint64");
    return this.#varint64(lo >>> 0, hi >>> 0);
  }

  override int64(value: string | number | bigint): this {
    if (isCounter(value)) return this.#varint64(value >>> 0, Math.floor(value / 0x1_0000_0000));
    const { lo, hi } = halvesOf(value, "int64");
    return this.#varint64(lo >>> 0, hi >>> 0);
  }

  override sint64(value: string | number | bigint): this {
    const { lo, hi } = halvesOf(value, "int64");
    const sign = hi >> 31;
    return this.#varint64(((lo << 1) ^ sign) >>> 0, (((hi << 1) | (lo >>> 31)) ^ sign) >>> 0);
  }

  #word(value: number): this {
    if (this.#at + 4 > this.#buffer.length) this.#grow(4);
    const buffer = this.#buffer;
    const at = this.#at;
    buffer[at] = value;
    buffer[at + 1] = value >>> 8;
    buffer[at + 2] = value >>> 16;
    buffer[at + 3] = value >>> 24;
    this.#at = at + 4;
    return this;
  }

  /** The caller must ensure that the buffer has enough room. */
  #varint32(value: number): void {
    const buffer = this.#buffer;
    let at = this.#at;
    let rest = value;
    while (rest > 0x7f) {
      buffer[at++] = rest | 0x80;
      rest >>>= 7;
    }
    buffer[at++] = rest;
    this.#at = at;
  }

  #varint64(low: number, high: number): this {
    if (this.#at + 10 > this.#buffer.length) this.#grow(10);
    const buffer = this.#buffer;
    let at = this.#at;
    let lo = low;
    let hi = high;
    while (hi > 0 || lo > 0x7f) {
      buffer[at++] = lo | 0x80;
      lo = ((hi << 25) | (lo >>> 7)) >>> 0;
      hi >>>= 7;
    }
    buffer[at++] = lo;
    this.#at = at;
    return this;
  }

  /** Copies the bytes since the last `cut` into a new buffer, because a socket may be reading from the old buffer. */
  #grow(needBytes: number): void {
    const live = this.length;
    const wanted = Math.min(Math.max(Math.max(live, this.#typical) * 8, slabBytesMin), slabBytesMax);
    const bytes = Math.max(wanted, live + (live >>> 1) + needBytes);
    const buffer = (bytes === slabBytesMax && this.#spare.pop()) || allocate(bytes);
    buffer.set(this.#buffer.subarray(this.#start, this.#at));
    if (this.#buffer.length === slabBytesMax) this.#filled ??= this.#buffer;
    this.#buffer = buffer;
    this.#start = 0;
    this.#at = live;
  }
}

function isCounter(value: string | number | bigint): value is number {
  return typeof value === "number" && value >= 0 && Number.isSafeInteger(value);
}

function varint32Length(value: number): number {
  return value < 0x80 ? 1 : value < 0x4000 ? 2 : value < 0x20_0000 ? 3 : value < 0x1000_0000 ? 4 : 5;
}
