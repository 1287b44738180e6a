// Decodes the values that have bytes for their content.
import { ValueFormatError } from "../errors.ts";
import { kinds } from "./kinds.ts";

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** A float and its bytes. */
const floatBytes = new Uint8Array(8);
const float = new DataView(floatBytes.buffer);
/** Up to this length, a call of the decoder takes longer than a loop. */
const shortTextMax = 48;
/** For each length, the code units of a short text. Adding them one by one would give a string of many parts, which is larger. */
const unitLists: number[][] = /* @__PURE__ */ Array.from({ length: shortTextMax + 1 }, (_, length) =>
  new Array(length).fill(0),
);
const [recentKeysMax, keyBytesMax] = [512, 24];
/** Recent keys, by a hash of their bytes. Using a new string as a key takes much longer than comparing it. */
const recentKeys: string[] = new Array(recentKeysMax).fill("");
const recentBytes = new Uint8Array(recentKeysMax * keyBytesMax);
const recentLengths = new Uint8Array(recentKeysMax);

export function textAt(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length <= shortTextMax) {
    const units = unitLists[length]!;
    let all = 0;
    for (let i = 0; i < length; i++) all |= units[i] = bytes[start + i]!;
    if (all < 128) return String.fromCharCode.apply(null, units);
  }
  return decoder.decode(bytes.subarray(start, end));
}

export function keyAt(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length === 0 || length > keyBytesMax) return textAt(bytes, start, end);
  const hash =
    (length + 31 * bytes[start]! + 131 * bytes[end - 1]! + 7 * bytes[start + (length >> 1)]!) &
    (recentKeysMax - 1);
  const from = hash * keyBytesMax;
  let same = 0;
  while (same < length && recentBytes[from + same] === bytes[start + same]) same++;
  if (same === length && recentLengths[hash] === length) return recentKeys[hash]!;
  const key = textAt(bytes, start, end);
  recentKeys[hash] = key;
  recentLengths[hash] = length;
  for (let i = 0; i < length; i++) recentBytes[from + i] = bytes[start + i]!;
  return key;
}

export function floatAt(bytes: Uint8Array, start: number): number {
  for (let i = 0; i < 8; i++) floatBytes[i] = bytes[start + i]!;
  return float.getFloat64(0, true);
}

export function otherAt(kind: number, bytes: Uint8Array, start: number, end: number): unknown {
  switch (kind) {
    case kinds.bigint:
      return BigInt(textAt(bytes, start, end));
    case kinds.date:
      return new Date(floatAt(bytes, start));
    case kinds.bytes:
      // The input may be a `Buffer`, whose `slice` does not copy.
      return new Uint8Array(bytes.subarray(start, end));
    case kinds.buffer:
      return globalThis.Buffer?.from(bytes.subarray(start, end)) ?? bytes.slice(start, end);
    case kinds.units: {
      const units: string[] = [];
      for (let at = start; at + 1 < end; at += 2)
        units.push(String.fromCharCode(bytes[at]! | (bytes[at + 1]! << 8)));
      return units.join("");
    }
    default:
      throw new ValueFormatError();
  }
}
