import type { Bytes } from "../key-range.ts";
import { compact, isAscii } from "./codec.ts";

/** A value for a placeholder. */
export type Field = number | Bytes;

/** In the encoded sample, this byte and the next byte values mark the placeholders, and have no other meaning. */
const firstMark = 0x18;
/** The maximum length of an encoded number in bytes. */
export const numberBytesMax = 8;
const general = compact<unknown>();

/**
 * Encodes values that differ only in some numbers and texts. Writes and compares each constant part as a whole. The output is
 * the same as from `compact`, but ten times faster.
 */
export class Template {
  readonly #kinds: readonly ("number" | "text")[];
  /** The constant bytes before each field, and after the last one. */
  readonly #parts: readonly Buffer[] = [];
  readonly #bytes: number;

  /** `sample` creates a value from at most eight fields, in the order in which they are encoded. */
  constructor(kinds: readonly ("number" | "text")[], sample: (...fields: never[]) => unknown) {
    const marks = kinds.map((kind, i) =>
      kind === "text" ? String.fromCharCode(firstMark + i) : firstMark + i,
    );
    const bytes = Buffer.from(general.encode(sample(...(marks as never[]))));
    let from = 0;
    const before = kinds.map((kind, i) => {
      const at = bytes.indexOf(firstMark + i, from);
      // A text is preceded by its length.
      const part = bytes.subarray(from, kind === "text" ? at - 1 : at);
      from = at + 1;
      return part;
    });
    this.#kinds = kinds;
    this.#parts = [...before, bytes.subarray(from)];
    this.#bytes = bytes.length;
  }

  /** Returns undefined for non-ASCII texts and negative numbers, which `compact` encodes differently. Numbers must be whole. */
  write(...fields: readonly Field[]): Uint8Array | undefined {
    let room = this.#bytes + numberBytesMax * fields.length;
    for (const field of fields) {
      if (typeof field === "number") {
        if (field < 0) return undefined;
        continue;
      }
      if (!isAscii(field)) return undefined;
      room += field.length;
    }
    const bytes = Buffer.allocUnsafe(room);
    let at = 0;
    for (let i = 0; i < fields.length; i++) {
      const field = fields[i]!;
      at = put(bytes, this.#parts[i]!, at);
      if (typeof field === "number") at = putNumber(bytes, field, at);
      else {
        at = putNumber(bytes, field.length, at);
        at += bytes.write(field, at, "latin1");
      }
    }
    return bytes.subarray(0, put(bytes, this.#parts[fields.length]!, at));
  }

  /** The fields; undefined if the bytes do not match this template. */
  read(given: Uint8Array): Field[] | undefined {
    if (!matches(this.#parts[0]!, given, 0)) return undefined;
    const bytes = Buffer.from(given.buffer, given.byteOffset, given.length);
    const fields: Field[] = [];
    let at = 0;
    for (let i = 0; i < this.#kinds.length; i++) {
      const part = this.#parts[i]!;
      if (i > 0 && !matches(part, bytes, at)) return undefined;
      at += part.length;
      const number = numberAt(bytes, at);
      if (number === undefined) return undefined;
      at += number.length;
      if (this.#kinds[i] === "number") fields.push(number.value);
      else {
        const end = at + number.value;
        if (end > bytes.length) return undefined;
        const text = bytes.toString("latin1", at, end);
        if (!isAscii(text)) return undefined;
        fields.push(text);
        at = end;
      }
    }
    const last = this.#parts[this.#kinds.length]!;
    return at + last.length === bytes.length && matches(last, bytes, at) ? fields : undefined;
  }
}

function put(bytes: Buffer, part: Buffer, at: number): number {
  bytes.set(part, at);
  return at + part.length;
}

/** Writes a varint. Returns the index after it. */
export function putNumber(bytes: Buffer, number: number, from: number): number {
  let [left, at] = [number, from];
  for (; left >= 128; left = Math.floor(left / 128)) bytes[at++] = (left % 128) | 128;
  bytes[at++] = left;
  return at;
}

function matches(part: Buffer, bytes: Uint8Array, at: number): boolean {
  if (at + part.length > bytes.length) return false;
  for (let i = 0; i < part.length; i++) if (bytes[at + i] !== part[i]) return false;
  return true;
}

function numberAt(
  bytes: Buffer,
  from: number,
): { readonly value: number; readonly length: number } | undefined {
  let [value, scale] = [0, 1];
  for (let at = from; at < bytes.length && at < from + numberBytesMax; at++, scale *= 128) {
    value += (bytes[at]! & 127) * scale;
    if (bytes[at]! < 128) return { value, length: at + 1 - from };
  }
  return undefined;
}
