/**
 * Inside the store, keys and values are strings with one character per byte (latin1). Such strings take one byte of memory per
 * character, and have the same order as the bytes. `bytes.ts` first encodes text as UTF-8.
 */
export type Bytes = string;

/** All keys from `from` (inclusive) to `to` (exclusive). If `to` is null, the range has no upper limit. */
export interface KeyRange {
  readonly from: Bytes;
  readonly to: Bytes | null;
}

export const allKeys: KeyRange = { from: "", to: null };

export function oneKey(key: Bytes): KeyRange {
  return { from: key, to: `${key}\0` };
}

/** All keys that begin with these bytes. */
export function keysWithPrefix(prefix: Bytes): KeyRange {
  // The end is the prefix with its last byte incremented. Trailing 0xff bytes, which cannot be incremented, are removed first.
  let end = prefix.length;
  while (end > 0 && prefix.charCodeAt(end - 1) === 0xff) end--;
  if (end === 0) return { from: prefix, to: null };
  const last = String.fromCharCode(prefix.charCodeAt(end - 1) + 1);
  return { from: prefix, to: prefix.slice(0, end - 1) + last };
}

export function contains({ from, to }: KeyRange, key: Bytes): boolean {
  return key >= from && (to === null || key < to);
}

export function overlaps(a: KeyRange, b: KeyRange): boolean {
  return (a.to === null || b.from < a.to) && (b.to === null || a.from < b.to);
}

/** The intersection of two ranges, which may be empty. */
export function common(a: KeyRange, b: KeyRange): KeyRange {
  let { from, to } = a;
  if (b.from > from) from = b.from;
  if (to === null || (b.to !== null && b.to < to)) to = b.to;
  return { from, to: to !== null && to < from ? from : to };
}

/** Whether a range can contain only one key. */
export function isOneKey({ from, to }: KeyRange): boolean {
  return to === `${from}\0`;
}
