import { deserialize, serialize } from "node:v8";
import { isBytes } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Received } from "../core/mpi-core.ts";
import { type ErrorParts, findCloneLoss, restoreError } from "./clone-loss.ts";

const asBytes = 0;
const asValue = 1;
/** A value, and a map from the errors in it to their properties. */
const withProperties = 2;
/** From this value on: the bytes of a typed array. The value minus `asNumbers` is the index of the array's type in the list. */
const asNumbers = 3;
const kindsOfNumbers = [
  Int8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
] as const;

export interface Packed {
  readonly payload: Uint8Array;
  readonly format: number;
}

/** Throws `OptionError` for data that would arrive changed, and the error of `node:v8` for symbols and the like. */
export function pack(data: unknown): Packed {
  if (isBytes(data) && !Buffer.isBuffer(data)) return { payload: data, format: asBytes };
  if (ArrayBuffer.isView(data)) {
    const kind = kindsOfNumbers.findIndex(({ prototype }) => Object.getPrototypeOf(data) === prototype);
    const payload = new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
    if (kind >= 0) return { payload, format: asNumbers + kind };
  }
  const properties = new Map<object, ErrorParts>();
  const loss = findCloneLoss(data, properties);
  if (loss !== undefined)
    throw new OptionError(`A message cannot carry ${loss}. Convert it to plain data before you send it.`);
  if (properties.size > 0) return { payload: serialize([data, properties]), format: withProperties };
  return { payload: serialize(data), format: asValue };
}

/** The payload must have its own buffer, because typed arrays are created from the whole buffer. */
export function unpack<T>({ payload, format }: Received): T {
  if (format === asBytes) return payload as T;
  if (format === asValue) return deserialize(payload) as T;
  if (format === withProperties) {
    const [data, properties] = deserialize(payload) as [T, Map<object, ErrorParts>];
    for (const [error, parts] of properties) restoreError(error, parts);
    return data;
  }
  const Numbers = kindsOfNumbers[format - asNumbers] as new (buffer: ArrayBufferLike) => unknown;
  return new Numbers(payload.buffer) as T;
}
