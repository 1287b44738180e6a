import { NotKeptError } from "../errors.ts";

/**
 * The first byte of an encoded value, which is followed by its content. Lengths and counts are varints. JSON never begins with
 * any of these bytes.
 */
export const kinds = {
  undefined: 0x00,
  null: 0x01,
  true: 0x02,
  false: 0x03,
  integer: 0x04,
  negative: 0x05,
  float: 0x06,
  text: 0x07,
  /** A string with a lone surrogate, which UTF-8 cannot encode: 16 bits for each code unit. */
  units: 0x08,
  bigint: 0x0b,
  date: 0x0c,
  bytes: 0x0e,
  buffer: 0x0f,
  array: 0x10,
  object: 0x11,
  /** An object without a prototype. */
  record: 0x12,
  map: 0x13,
  set: 0x14,
  /** A reference to an object that was already written, by its number. */
  again: 0x15,
  hole: 0x16,
} as const;

/** The classes that can be stored, by name. Their subclasses cannot. `kindOfValue` of `@coterie/node-kit` has the same rules. */
const tags: ReadonlyMap<unknown, string> = new Map([
  ["Date", "[object Date]"],
  ["Map", "[object Map]"],
  ["Set", "[object Set]"],
  ["Uint8Array", "[object Uint8Array]"],
  ["Buffer", "[object Uint8Array]"],
]);

/** The maximum size of a piece. */
const pieceBytesMax = 262_144;
const depthMax = 1_000;
const bufferPrototype: unknown = globalThis.Buffer?.prototype;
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

/** A step from a value to a value inside it. */
type Step = string | number | { readonly key: unknown } | { readonly member: number };

/** Encodes a value of any size in pieces. */
export class ValueWriter {
  readonly #first: Uint8Array = sparePiece ?? new Uint8Array(firstPieceBytes);
  #piece: Uint8Array = this.#first;
  #at = 0;
  readonly #pieces: Uint8Array[] = [];
  /** The numbers of the objects written so far. An object that occurs twice is decoded as a single object. */
  readonly #seen: Map<object, number> = new Map();
  readonly #path: Step[] = [];
  #note: string | undefined;

  constructor() {
    sparePiece = undefined;
  }

  /** Throws `NotKeptError`. */
  write(value: unknown): void {
    switch (typeof value) {
      case "string":
        return this.#string(value);
      case "number":
        return this.#number(value);
      case "boolean":
        return this.#byte(value ? kinds.true : kinds.false);
      case "undefined":
        return this.#byte(kinds.undefined);
      case "bigint":
        this.#byte(kinds.bigint);
        return this.#text(value.toString());
      case "object":
        return value === null ? this.#byte(kinds.null) : this.#object(value);
      default:
        throw this.#refusal(`a ${typeof value}`);
    }
  }

  /** Like `write` for a plain object, whose first key also gets `note` as an earlier value. Returns false if there is no key. */
  writeWithNote(value: object, note: string): boolean {
    this.#note = note;
    this.write(value);
    return this.#note === undefined;
  }

  #number(value: number): void {
    if (!Number.isSafeInteger(value) || Object.is(value, -0)) return this.#float(kinds.float, value);
    this.#byte(value < 0 ? kinds.negative : kinds.integer);
    this.#varint(Math.abs(value));
  }

  #string(value: string): void {
    if (value.isWellFormed()) {
      this.#byte(kinds.text);
      return this.#text(value);
    }
    const units = new Uint8Array(value.length * 2);
    const view = new DataView(units.buffer);
    for (let i = 0; i < value.length; i++) view.setUint16(i * 2, value.charCodeAt(i), true);
    this.#byte(kinds.units);
    this.#bytes(units);
  }

  #object(value: object): void {
    const number = this.#seen.get(value);
    if (number !== undefined) {
      this.#byte(kinds.again);
      return this.#varint(number);
    }
    this.#seen.set(value, this.#seen.size);
    if (this.#path.length > depthMax) throw this.#refusal(`nested more than ${depthMax} deep`);
    if (Array.isArray(value)) return this.#array(value);
    const prototype = Object.getPrototypeOf(value);
    if (prototype === null) return this.#properties(kinds.record, value);
    // Prototypes are not compared, because test runners such as Jest create values in other realms.
    if (Object.getPrototypeOf(prototype) === null) return this.#properties(kinds.object, value);
    if (prototype === Uint8Array.prototype && ArrayBuffer.isView(value))
      return this.#view(kinds.bytes, value);
    if (prototype === bufferPrototype && ArrayBuffer.isView(value)) return this.#view(kinds.buffer, value);
    // Fake timers replace `Date` with a subclass.
    const name = prototype === Date.prototype ? "Date" : prototype.constructor?.name;
    if (tags.get(name) !== Object.prototype.toString.call(value)) throw this.#refusal(`a ${name || "class"}`);
    if (name === "Map") return this.#map(value as Map<unknown, unknown>);
    if (name === "Set") return this.#set(value as Set<unknown>);
    if (name === "Date") return this.#float(kinds.date, (value as Date).getTime());
    this.#view(name === "Buffer" ? kinds.buffer : kinds.bytes, value);
  }

  #view(kind: number, value: object): void {
    this.#byte(kind);
    this.#bytes(value as Uint8Array);
  }

  #inside(step: Step, value: unknown): void {
    this.#path.push(step);
    this.write(value);
    this.#path.pop();
  }

  #array(value: readonly unknown[]): void {
    this.#byte(kinds.array);
    this.#varint(value.length);
    for (let i = 0; i < value.length; i++)
      if (value[i] === undefined && !(i in value)) this.#byte(kinds.hole);
      else this.#inside(i, value[i]);
  }

  #properties(kind: number, value: object): void {
    if (
      Object.getOwnPropertySymbols(value).some((key) =>
        Object.prototype.propertyIsEnumerable.call(value, key),
      )
    )
      throw this.#refusal("an object with symbols for keys");
    const keys = Object.keys(value);
    this.#byte(kind);
    if (this.#note !== undefined && keys.length > 0) {
      this.#varint(keys.length + 1);
      this.#string(keys[0]!);
      this.#string(this.#note);
      this.#note = undefined;
    } else this.#varint(keys.length);
    for (const key of keys) {
      this.#string(key);
      this.#inside(key, (value as Record<string, unknown>)[key]);
    }
  }

  #map(value: ReadonlyMap<unknown, unknown>): void {
    this.#byte(kinds.map);
    this.#varint(value.size);
    for (const [key, one] of value) {
      this.#inside({ key }, key);
      this.#inside({ key }, one);
    }
  }

  #set(value: ReadonlySet<unknown>): void {
    this.#byte(kinds.set);
    this.#varint(value.size);
    let member = 0;
    for (const one of value) this.#inside({ member: member++ }, one);
  }

  #refusal(what: string): NotKeptError {
    return new NotKeptError(what, this.#path.map(stepAsCode).join(""));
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
    this.#pieces.push(this.#piece.subarray(0, this.#at));
    this.#piece = new Uint8Array(pieceBytesMax);
    this.#at = 0;
  }

  #byte(value: number): void {
    this.#room(1);
    this.#piece[this.#at++] = value;
  }

  #varint(value: number): void {
    this.#room(8);
    let left = value;
    while (left >= 128) {
      this.#piece[this.#at++] = (left % 128) | 128;
      left = Math.floor(left / 128);
    }
    this.#piece[this.#at++] = left;
  }

  #float(kind: number, value: number): void {
    this.#byte(kind);
    this.#room(8);
    float.setFloat64(0, value, true);
    for (let i = 0; i < 8; i++) this.#piece[this.#at++] = float.getUint8(i);
  }

  #text(value: string): void {
    if (value.length > 127) return this.#bytes(utf8Of(value));
    // Short strings are nearly always ASCII. Their length takes one byte.
    this.#room(1 + value.length);
    const start = this.#at;
    this.#piece[this.#at++] = value.length;
    for (let i = 0; i < value.length; i++) {
      const unit = value.charCodeAt(i);
      if (unit >= 128) {
        this.#at = start;
        return this.#bytes(utf8Of(value));
      }
      this.#piece[this.#at++] = unit;
    }
  }

  #bytes(bytes: Uint8Array): void {
    this.#varint(bytes.length);
    for (let at = 0; at < bytes.length; ) {
      this.#room(Math.min(bytes.length - at, pieceBytesMax));
      const room = this.#piece.length - this.#at;
      const part = at === 0 && bytes.length <= room ? bytes : bytes.subarray(at, at + room);
      this.#piece.set(part, this.#at);
      this.#at += part.length;
      at += part.length;
    }
  }

  /** Returns the pieces, in order. A small value is copied with `copy`. The writer must not be used afterwards. */
  finish(copy: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes.slice()): Uint8Array[] {
    sparePiece = this.#first;
    if (this.#piece === this.#first) return [copy(this.#first.subarray(0, this.#at))];
    return [...this.#pieces, this.#piece.subarray(0, this.#at)];
  }
}

/** The result is valid until the next call. A code unit takes at most three bytes. */
function utf8Of(text: string): Uint8Array {
  if (3 * text.length > textScratch.length) return encoder.encode(text);
  return textScratch.subarray(0, encoder.encodeInto(text, textScratch).written);
}

/** Formats a step as in code. */
function stepAsCode(step: Step): string {
  if (typeof step === "number") return `[${step}]`;
  if (typeof step === "string")
    return /^[\p{L}_$][\p{L}\d_$]*$/u.test(step) ? `.${step}` : `[${JSON.stringify(step)}]`;
  if ("member" in step) return `.values[${step.member}]`;
  return `.get(${typeof step.key === "string" ? JSON.stringify(step.key) : String(step.key)})`;
}
