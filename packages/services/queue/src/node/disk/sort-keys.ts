// Keys of the index on disk. Their bytes sort like the fields from which they are made.
import type { Bytes } from "@coterie/service-kit/internal/disk";

/** Code units below this one take one byte. The others take 0xff and two more. A text ends with 0. */
const wide = 0xfe;
const float = new DataView(new ArrayBuffer(8));

export function sortKeyOf(prefix: Bytes, fields: readonly (number | string)[]): Bytes {
  const codes: number[] = [];
  for (let i = 0; i < prefix.length; i++) codes.push(prefix.charCodeAt(i));
  for (const field of fields)
    if (typeof field === "number") addNumber(codes, field);
    else addText(codes, field);
  return String.fromCharCode(...codes);
}

/** A float sorts by its bytes once its sign is inverted, and for a negative one all other bits too. */
function addNumber(codes: number[], value: number): void {
  // The sum turns -0 into 0.
  float.setFloat64(0, value + 0);
  const mask = value < 0 ? 0xff : 0;
  codes.push(float.getUint8(0) ^ (mask | 0x80));
  for (let i = 1; i < 8; i++) codes.push(float.getUint8(i) ^ mask);
}

/** Texts sort by their UTF-16 code units, as in JavaScript. */
function addText(codes: number[], text: string): void {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < wide) codes.push(unit + 1);
    else codes.push(0xff, unit >> 8, unit & 0xff);
  }
  codes.push(0);
}

/** Reads the last field of a key, which must be a number from 0 on. */
export function lastNumberOf(key: Bytes): number {
  for (let i = 0; i < 8; i++) float.setUint8(i, key.charCodeAt(key.length - 8 + i) ^ (i === 0 ? 0x80 : 0));
  return float.getFloat64(0);
}

/** Reads the text that begins at this position of a key. */
export function textAt(key: Bytes, from: number): string {
  const units: number[] = [];
  for (let at = from; key.charCodeAt(at) > 0; at++) {
    const code = key.charCodeAt(at);
    units.push(code === 0xff ? (key.charCodeAt(++at) << 8) | key.charCodeAt(++at) : code - 1);
  }
  return String.fromCharCode(...units);
}
