import { type KeyRange, oneKey } from "@coterie/store/internal/face";

/** Converts a key and its `range_end`. An empty end means a single key. A zero byte means all keys from `key` on. */
export function rangeOfKey(key: string, end: string): KeyRange {
  if (end === "") return oneKey(key);
  return { from: key === "\0" ? "" : key, to: end === "\0" ? null : end };
}
