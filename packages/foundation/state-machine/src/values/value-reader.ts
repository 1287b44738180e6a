import { ValueFormatError } from "../errors.ts";
import type { CostMeter } from "./cost-meter.ts";
import { kinds as allKinds, depthMax } from "./kinds.ts";
import { floatAt, keyAt, otherAt, textAt } from "./leaves.ts";

/** V8 compiles a constant of this module into the code, but looks an import up at each use. */
const kinds = allKinds;

/** What follows a kind: a varint, that many bytes, or eight bytes. */
const [hasNumber, hasBytes, hasFloat] = [1, 2, 4];
const forms: Uint8Array = /* @__PURE__ */ (() => {
  const all = new Uint8Array(256);
  for (const name of ["integer", "negative", "array", "object", "record", "map", "set", "again"] as const)
    all[kinds[name]] = hasNumber;
  for (const name of ["text", "units", "bigint", "bytes", "buffer"] as const)
    all[kinds[name]] = hasNumber | hasBytes;
  for (const name of ["float", "date"] as const) all[kinds[name]] = hasFloat;
  return all;
})();

/** An object whose content is being read. Frames take the place of the call stack, which a chain of references would exceed. */
interface Frame {
  readonly parent: Frame | undefined;
  /** The frame of the last object in this one. It is used again, which saves a restore half of its garbage. */
  child: Frame | undefined;
  /** The frame around the whole value has the kind `undefined`. */
  kind: number;
  target: unknown;
  /** The number of values. Keys count as values. */
  count: number;
  at: number;
  /** The last key, or the whole value. */
  key: unknown;
}

/** Decodes the output of a `ValueWriter`, in one piece or in many. Throws an error for other bytes. */
export class ValueReader {
  /** The note of a `ValueWriter`, in a state. */
  note: unknown;
  /** How many bytes the first value that `read` has left needs at least. */
  wanted = 0;
  /** Decoded objects, by their numbers. */
  readonly #seen: unknown[] = [];
  #frame: Frame = frameOf(undefined, kinds.undefined, undefined, 1);
  #depth = 0;
  readonly #meter: CostMeter | undefined;
  /** Arrays are created in their final size. Each item takes a byte, which bounds the memory that wrong lengths can claim. */
  #itemsLeft: number;
  readonly #isState: boolean;

  /** `length`: the number of all bytes. Only a snapshot's state has none, and is trusted. */
  constructor(length?: number, meter?: CostMeter) {
    this.#isState = length === undefined;
    this.#itemsLeft = length ?? 0;
    this.#meter = meter;
  }

  /** Decodes a value that is in one piece. */
  whole(bytes: Uint8Array): unknown {
    if (this.read(bytes) < bytes.length) throw new ValueFormatError();
    return this.end();
  }

  /** Returns the value, after the last bytes. */
  end(): unknown {
    if (this.#frame.parent || this.#frame.at === 0) throw new ValueFormatError();
    return this.#frame.key;
  }

  /** Decodes the next bytes up to the first number or string that is incomplete, and returns how many those are. */
  read(bytes: Uint8Array): number {
    let at = 0;
    let end = 0;
    while (end < bytes.length) {
      at = end;
      end = this.#shortKey(bytes, at) || this.#next(bytes, at);
    }
    this.wanted = end - at;
    return end > bytes.length ? at : end;
  }

  /** Nearly half of all values are short keys. Returns where it ends, or 0 for any other value. */
  #shortKey(bytes: Uint8Array, at: number): number {
    const frame = this.#frame;
    const start = at + 2;
    if (frame.kind !== kinds.object || (frame.at & 1) === 1 || start > bytes.length) return 0;
    const end = start + bytes[at + 1]!;
    if (bytes[at] !== kinds.text || end - start > 127 || end > bytes.length) return 0;
    this.#meter?.add(kinds.text, end - start, end - at, true);
    frame.key = keyAt(bytes, start, end);
    frame.at++;
    return end;
  }

  /** Returns where the value at `at` ends, without an object's content. Decodes it only if the bytes reach so far. */
  #next(bytes: Uint8Array, at: number): number {
    const { length } = bytes;
    const seen = this.#seen;
    let frame = this.#frame;
    const kind = bytes[at]!;
    const form = forms[kind]!;
    let start = at + 1;
    let number = 0;
    if (form & hasNumber)
      for (let scale = 1; ; scale *= 128) {
        const byte = start < length ? bytes[start]! : 0;
        start++;
        number += (byte & 127) * scale;
        if (byte < 128) break;
        if (start - at > 8) throw new ValueFormatError();
      }
    const end = start + (form & hasBytes ? number : form & hasFloat ? 8 : 0);
    if (end > length) return end;

    const place = frame.at++;
    const within = frame.kind;
    const hasProperties = within === kinds.object || within === kinds.record;
    const isKey = hasProperties && (place & 1) === 0;
    this.#meter?.add(kind, number, end - at, isKey);
    let value: unknown;
    let count = 0;
    if (kind === kinds.text) value = textAt(bytes, start, end);
    else if (isKey && kind !== kinds.units) throw new ValueFormatError();
    else if (kind === kinds.integer) value = number;
    else if (kind >= kinds.array && kind <= kinds.set) {
      value = kind === kinds.object ? {} : this.#collection(kind, number);
      count = kind === kinds.array || kind === kinds.set ? number : 2 * number;
      seen.push(value);
    } else if (kind === kinds.true || kind === kinds.false) value = kind === kinds.true;
    else if (kind === kinds.float) value = floatAt(bytes, start);
    else if (kind === kinds.null) value = null;
    else if (kind === kinds.negative) value = -number;
    else if (kind === kinds.again && number < seen.length) value = seen[number];
    else if (kind !== kinds.undefined && (kind !== kinds.hole || within !== kinds.array)) {
      value = otherAt(kind, bytes, start, end);
      if (typeof value === "object") seen.push(value);
    }

    // An object gets its place before its content.
    if (within === kinds.array) {
      if (kind !== kinds.hole) (frame.target as unknown[])[place] = value;
    } else if (within === kinds.set) (frame.target as Set<unknown>).add(value);
    else if (within === kinds.undefined && place > 0) throw new ValueFormatError();
    else if ((place & 1) === 0) frame.key = value;
    else if (within === kinds.map) (frame.target as Map<unknown, unknown>).set(frame.key, value);
    else if (frame.key === "__proto__" || (place === 3 && this.#isState && this.#depth === 1))
      this.#define(frame, value);
    else (frame.target as Record<string, unknown>)[frame.key as string] = value;

    if (count > 0) {
      if (++this.#depth > depthMax && !this.#isState) throw new ValueFormatError();
      frame = frameOf(frame, kind, value, count);
    } else
      for (; frame.at === frame.count && frame.parent !== undefined; frame = frame.parent) {
        this.#depth--;
        this.#meter?.leave();
      }
    this.#frame = frame;
    return end;
  }

  #collection(kind: number, count: number): unknown {
    if (kind !== kinds.array)
      return kind === kinds.map ? new Map() : kind === kinds.set ? new Set() : Object.create(null);
    if (!this.#isState) this.#itemsLeft -= count;
    if (this.#itemsLeft < 0) throw new ValueFormatError();
    return count === 0 ? [] : new Array(count);
  }

  /** For the key `__proto__`, and for the key that may replace a note. */
  #define({ target, key }: Frame, value: unknown): void {
    const [object, name] = [target as Record<string, unknown>, key as string];
    if (Object.hasOwn(object, name)) this.note = object[name];
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
  }
}

function frameOf(parent: Frame | undefined, kind: number, target: unknown, count: number): Frame {
  const frame = parent?.child ?? { parent, child: undefined, kind, target, count, at: 0, key: undefined };
  if (parent) parent.child = frame;
  frame.kind = kind;
  frame.target = target;
  frame.count = count;
  frame.at = 0;
  return frame;
}
