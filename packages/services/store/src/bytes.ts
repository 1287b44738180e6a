import { isBytes } from "@coterie/node-kit";
import { isAscii, toLatin1 } from "./core/encoding/codec.ts";
import { allKeys, type Bytes, common, type KeyRange, keysWithPrefix, oneKey } from "./core/key-range.ts";
import { StoreOptionError } from "./errors.ts";

/** Strings are encoded as UTF-8. */
export type Data = string | Uint8Array;

/** One key, or a range of keys, limited by `prefix`, `from` (inclusive) and `to` (exclusive). `{}` means all keys. */
export type Keys = Data | ({ readonly prefix: Data } & Between) | Between;

interface Between {
  readonly from?: Data;
  readonly to?: Data;
}

export const keyBytesMax = 65_536;

/** Throws `StoreOptionError`. */
export function bytesOf(data: Data, what: string): Bytes {
  if (isBytes(data)) return toLatin1(data);
  if (typeof data !== "string")
    throw new StoreOptionError(`${what} must be a string or a Uint8Array, not ${named(data)}.`);
  return isAscii(data) ? data : Buffer.from(data, "utf8").toString("latin1");
}

export function keyOf(data: Data): Bytes {
  const key = bytesOf(data, "A key");
  if (key.length > 0 && key.length <= keyBytesMax) return key;
  throw new StoreOptionError(`A key must have 1 to ${keyBytesMax} bytes, not ${key.length}.`);
}

export function rangeOf(keys: Keys): KeyRange {
  if (typeof keys === "string" || isBytes(keys)) return oneKey(keyOf(keys));
  if (typeof keys !== "object" || keys === null)
    throw new StoreOptionError(`Keys are a key, { prefix }, or { from, to }, not ${named(keys)}.`);
  const unknown = Object.keys(keys).find((name) => name !== "prefix" && name !== "from" && name !== "to");
  if (unknown !== undefined)
    throw new StoreOptionError(`Keys are a key, { prefix }, or { from, to }: ${unknown} is unknown.`);
  const { from, to } = keys;
  // `{ prefix: undefined }` is a mistake, and must not mean all keys.
  const all = "prefix" in keys ? keysWithPrefix(bytesOf(keys.prefix, "prefix")) : allKeys;
  return common(all, {
    from: from === undefined ? allKeys.from : bytesOf(from, "from"),
    to: to === undefined ? allKeys.to : bytesOf(to, "to"),
  });
}

export function textOf(bytes: Bytes): string {
  return isAscii(bytes) ? bytes : Buffer.from(bytes, "latin1").toString("utf8");
}

function named(value: unknown): string {
  return typeof value === "object" && value !== null ? "an object" : String(value);
}
