import { kinds } from "./kinds.ts";

/** The maximum size of a piece. */
const pieceBytesMax = 262_144;
const encoder = new TextEncoder();
const textScratch = new Uint8Array(16_384);
/** A float and its bytes. */
const float = new DataView(new ArrayBuffer(8));

/** Large enough for a batch of calls. */
const firstPieceBytes = 65_536;
/**
 * Writers reuse their first piece, because allocating it takes longer than encoding a small value. Undefined while a writer has
 * it: a getter of the value may encode another value.
 */
let sparePiece: Uint8Array | undefined;

/** Encodes numbers, strings and bytes into pieces. */
export class PieceWriter {
  /** The complete pieces that the caller has not yet removed. */
  readonly pieces: Uint8Array[] = [];
  readonly #first: Uint8Array = sparePiece ?? new Uint8Array(firstPieceBytes);
  #piece: Uint8Array = this.#first;
  #at = 0;

  constructor() {
    sparePiece = undefined;
  }

  number(value: number): void {
    if (!Number.isSafeInteger(value) || Object.is(value, -0)) return this.float(kinds.float, value);
    this.byte(value < 0 ? kinds.negative : kinds.integer);
    this.varint(Math.abs(value));
  }

  string(value: string): void {
    if (value.length < 128 && this.#ascii(value)) return;
    if (value.isWellFormed()) {
      this.byte(kinds.text);
      return this.text(value);
    }
    const units = new Uint8Array(value.length * 2);
    const view = new DataView(units.buffer);
    for (let i = 0; i < value.length; i++) view.setUint16(i * 2, value.charCodeAt(i), true);
    this.byte(kinds.units);
    this.bytes(units);
  }

  /** Short strings are nearly always ASCII. Their length takes one byte. */
  #ascii(value: string): boolean {
    const { length } = value;
    this.#room(2 + length);
    const piece = this.#piece;
    const start = this.#at + 2;
    let all = 0;
    for (let i = 0; i < length; i++) {
      const unit = value.charCodeAt(i);
      all |= unit;
      piece[start + i] = unit;
    }
    if (all >= 128) return false;
    piece[start - 2] = kinds.text;
    piece[start - 1] = length;
    this.#at = start + length;
    return true;
  }

  #room(bytes: number): void {
    if (this.#at + bytes <= this.#piece.length) return;
    const { length } = this.#piece;
    if (length < pieceBytesMax) {
      // The first piece grows up to its limit before a second piece is added.
      const larger = new Uint8Array(Math.min(pieceBytesMax, Math.max(length * 4, this.#at + bytes)));
      larger.set(this.#piece.subarray(0, this.#at));
      this.#piece = larger;
      return this.#room(bytes);
    }
    this.pieces.push(this.#piece.subarray(0, this.#at));
    this.#piece = new Uint8Array(pieceBytesMax);
    this.#at = 0;
  }

  byte(value: number): void {
    this.#room(1);
    this.#piece[this.#at++] = value;
  }

  varint(value: number): void {
    this.#room(8);
    let left = value;
    while (left >= 128) {
      this.#piece[this.#at++] = (left % 128) | 128;
      left = Math.floor(left / 128);
    }
    this.#piece[this.#at++] = left;
  }

  float(kind: number, value: number): void {
    this.byte(kind);
    this.#room(8);
    float.setFloat64(0, value, true);
    for (let i = 0; i < 8; i++) this.#piece[this.#at++] = float.getUint8(i);
  }

  text(value: string): void {
    this.bytes(utf8Of(value));
  }

  bytes(bytes: Uint8Array): void {
    this.varint(bytes.length);
    for (let at = 0; at < bytes.length;) {
      this.#room(Math.min(bytes.length - at, pieceBytesMax));
      const room = this.#piece.length - this.#at;
      const part = at === 0 && bytes.length <= room ? bytes : bytes.subarray(at, at + room);
      this.#piece.set(part, this.#at);
      this.#at += part.length;
      at += part.length;
    }
  }

  /** Returns the remaining pieces, in order. A small value is copied with `copy`. The writer must not be used afterwards. */
  finish(copy: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes.slice()): Uint8Array[] {
    sparePiece = this.#first;
    if (this.#piece === this.#first) return [copy(this.#first.subarray(0, this.#at))];
    return [...this.pieces, this.#piece.subarray(0, this.#at)];
  }
}

/** The result is valid until the next call. A code unit takes at most three bytes. */
function utf8Of(text: string): Uint8Array {
  if (3 * text.length > textScratch.length) return encoder.encode(text);
  return textScratch.subarray(0, encoder.encodeInto(text, textScratch).written);
}
