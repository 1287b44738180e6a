import { ValueFormatError } from "../errors.ts";
import { kinds } from "./value-writer.ts";

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** A float and its bytes. */
const float = new DataView(new ArrayBuffer(8));
const shortTextMax = 24;
const recentKeysMax = 512;
/** Recent ASCII keys, by a hash of their bytes. Using a new string as a key takes much longer than comparing it. */
const recentKeys: string[] = new Array(recentKeysMax).fill("");

/** About how many bytes of memory a decoded value and a decoded object take, besides their content. */
const costs = { value: 16, object: 200 };

/** Decodes the output of a `ValueWriter`. Throws an error for other bytes. */
export class ValueReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  /** Decoded objects, by their numbers. */
  readonly #seen: unknown[] = [];

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  protected get position(): number {
    return this.#at;
  }

  protected get nextKind(): number | undefined {
    return this.#bytes[this.#at];
  }

  /** The number after the next value's kind: the length of a text, or the number of an earlier object. */
  protected get nextNumber(): number {
    const start = this.#at++;
    const number = this.#varint();
    this.#at = start;
    return number;
  }

  read(): unknown {
    const kind = this.#byte();
    switch (kind) {
      case kinds.undefined:
        return undefined;
      case kinds.null:
        return null;
      case kinds.true:
        return true;
      case kinds.false:
        return false;
      case kinds.integer:
        return this.#varint();
      case kinds.negative:
        return -this.#varint();
      case kinds.float:
        return this.#float();
      case kinds.text:
        return this.#text();
      case kinds.units:
        return this.#units();
      case kinds.bigint:
        return BigInt(this.#text());
      case kinds.again: {
        const number = this.#varint();
        if (number >= this.#seen.length) throw new ValueFormatError();
        return this.#seen[number];
      }
      default:
        return this.#object(kind);
    }
  }

  /** Reads the beginning of an object, and returns the note of `writeWithNote` if there is one. */
  readNote(): string | undefined {
    this.#byte();
    if (this.#count() < 2) return undefined;
    const key = this.#key();
    if (this.nextKind !== kinds.text) return undefined;
    const note = this.read() as string;
    return this.#key() === key ? note : undefined;
  }

  #object(kind: number): unknown {
    switch (kind) {
      case kinds.date:
        return this.#note(new Date(this.#float()));
      case kinds.bytes:
        // The input may be a `Buffer`, whose `slice` does not copy.
        return this.#note(new Uint8Array(this.#take()));
      case kinds.buffer:
        return this.#note(globalThis.Buffer?.from(this.#take()) ?? this.#take().slice());
      case kinds.array:
        return this.#array();
      case kinds.object:
        return this.#properties({});
      case kinds.record:
        return this.#properties(Object.create(null));
      case kinds.map: {
        const map = this.#note(new Map());
        for (let left = this.#count(); left > 0; left--) map.set(this.read(), this.read());
        return map;
      }
      case kinds.set: {
        const set = this.#note(new Set());
        for (let left = this.#count(); left > 0; left--) set.add(this.read());
        return set;
      }
      default:
        throw new ValueFormatError();
    }
  }

  /** Call this before decoding the content of an object, which may refer to the object itself. */
  #note<Value>(value: Value): Value {
    this.#seen.push(value);
    return value;
  }

  #array(): unknown[] {
    const array: unknown[] = this.#note([]);
    const length = this.#count();
    for (let i = 0; i < length; i++) {
      if (this.#bytes[this.#at] === kinds.hole) {
        this.#at++;
        array.length = i + 1;
      } else array[i] = this.read();
    }
    return array;
  }

  #properties(object: Record<string, unknown>): Record<string, unknown> {
    this.#note(object);
    for (let left = this.#count(); left > 0; left--) {
      const key = this.#key();
      const value = this.read();
      if (key !== "__proto__") object[key] = value;
      else
        Object.defineProperty(object, key, { value, enumerable: true, configurable: true, writable: true });
    }
    return object;
  }

  #key(): string {
    const bytes = this.#bytes;
    const start = this.#at + 2;
    const length = bytes[start - 1]!;
    const isShort =
      bytes[this.#at] === kinds.text && length <= shortTextMax && start + length <= bytes.length;
    if (!isShort) {
      const long = this.read();
      if (typeof long !== "string") throw new ValueFormatError();
      return long;
    }
    let hash = 0;
    for (let i = 0; i < length; i++) hash = (hash * 31 + bytes[start + i]!) % recentKeysMax;
    const recent = recentKeys[hash]!;
    let isSame = recent.length === length;
    for (let i = 0; isSame && i < length; i++) isSame = recent.charCodeAt(i) === bytes[start + i];
    if (isSame) {
      this.#at = start + length;
      return recent;
    }
    const key = this.read() as string;
    // Only in ASCII does each byte stand for one character.
    if (key.length === length) recentKeys[hash] = key;
    return key;
  }

  #byte(): number {
    const byte = this.#bytes[this.#at++];
    if (byte === undefined) throw new ValueFormatError();
    return byte;
  }

  #varint(): number {
    let value = 0;
    for (let scale = 1; scale <= 2 ** 49; scale *= 128) {
      const byte = this.#byte();
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    throw new ValueFormatError();
  }

  /** Reads a count of values or bytes. It cannot exceed the remaining input, because each takes at least one byte. */
  #count(): number {
    const count = this.#varint();
    if (count > this.#bytes.length - this.#at) throw new ValueFormatError();
    return count;
  }

  #float(): number {
    for (let i = 0; i < 8; i++) float.setUint8(i, this.#byte());
    return float.getFloat64(0, true);
  }

  #take(): Uint8Array {
    const length = this.#count();
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  #text(): string {
    const length = this.#count();
    const start = this.#at;
    this.#at += length;
    let text = "";
    if (length <= shortTextMax)
      for (let at = start; at < this.#at && this.#bytes[at]! < 128; at++)
        text += String.fromCharCode(this.#bytes[at]!);
    return text.length === length ? text : decoder.decode(this.#bytes.subarray(start, this.#at));
  }

  #units(): string {
    const bytes = this.#take();
    const units: string[] = [];
    for (let at = 0; at + 1 < bytes.length; at += 2)
      units.push(String.fromCharCode(bytes[at]! | (bytes[at + 1]! << 8)));
    return units.join("");
  }
}

/**
 * Decodes bytes from an untrusted sender. A few bytes can describe a huge value, so this reader adds up the memory that the value
 * takes. An object that occurs twice counts twice, because a copy of the value would contain it twice.
 */
export class BoundedReader extends ValueReader {
  readonly #costMax: number;
  /** By the number of the object. It is 0 until the object is complete. */
  readonly #objectCosts: number[] = [];
  #overhead = 0;

  constructor(bytes: Uint8Array, costMax: number) {
    super(bytes);
    this.#costMax = costMax;
  }

  get cost(): number {
    return this.position + this.#overhead;
  }

  /** Throws `RangeError` as soon as the cost is too high. */
  override read(): unknown {
    const before = this.cost;
    const kind = this.nextKind!;
    const isObject = kind >= kinds.date && kind !== kinds.again;
    this.#overhead += isObject ? costs.object : costs.value;
    if (kind === kinds.again) this.#overhead += this.#objectCosts[this.nextNumber] ?? 0;
    // Parsing a number takes more than linear time.
    else if (kind === kinds.bigint) this.#overhead += 100 * this.nextNumber;
    else if (kind === kinds.units) this.#overhead += 8 * this.nextNumber;
    if (this.cost > this.#costMax) throw new RangeError("The value is too large.");
    if (!isObject) return super.read();
    const number = this.#objectCosts.push(0) - 1;
    const value = super.read();
    this.#objectCosts[number] = this.cost - before;
    return value;
  }
}
