import { ValueFormatError } from "../errors.ts";
import type { ByteCodec } from "../state-machine.ts";
import { CostMeter } from "./cost-meter.ts";
import { ValueReader } from "./value-reader.ts";
import { ValueWriter } from "./value-writer.ts";

/**
 * Encodes JSON values, `undefined`, `bigint`, `Date`, `Map`, `Set` and `Uint8Array`. All these values are restored unchanged,
 * and an object that occurs twice is still a single object. `encode` throws `NotKeptError` for other values, with the path to
 * them, and for more than a million levels. `decode` also reads the output of `json()`.
 */
export function values<Value>(): ByteCodec<Value> {
  return {
    encode: (value) => joined(piecesOf(value)),
    decode: (bytes) => read(bytes) as Value,
  };
}

/** Browsers have no `Buffer`. */
const NodeBuffer: typeof Buffer | undefined = globalThis.Buffer;

/**
 * Like `values().encode`, but faster, for bytes that are soon dropped. Small results share Node's pool of buffers, so each one
 * that is kept holds several kilobytes.
 */
export function encodePooled(value: unknown): Uint8Array {
  const writer = new ValueWriter(value);
  writer.write();
  return joined(writer.out.finish((bytes) => NodeBuffer?.from(bytes) ?? bytes.slice()));
}

/** Encodes a value of any size in pieces of at most 256 KiB. */
export function piecesOf(value: unknown): Uint8Array[] {
  const writer = new ValueWriter(value);
  writer.write();
  return writer.out.finish();
}

export function joined(pieces: readonly Uint8Array[]): Uint8Array {
  if (pieces.length === 1) return pieces[0]!;
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}

const json = new TextDecoder("utf-8", { fatal: true });
export const firstOfJson = 0x20;

/** Throws `ValueFormatError`. */
function read(bytes: Uint8Array): unknown {
  try {
    if (bytes[0]! >= firstOfJson) return JSON.parse(json.decode(bytes));
    return new ValueReader(bytes.length).whole(bytes);
  } catch (cause) {
    throw new ValueFormatError({ cause });
  }
}

/**
 * Decodes the output of `values()` from a sender that is not trusted. `cost` is about the memory that a deep copy of the value
 * takes, in bytes. Returns undefined if that is more than `costMax`. Throws `ValueFormatError`, also for more than 1,000 levels.
 */
export function decodeWithin(
  bytes: Uint8Array,
  costMax: number,
): { readonly value: unknown; readonly cost: number } | undefined {
  const meter = new CostMeter(costMax);
  try {
    const value = new ValueReader(bytes.length, meter).whole(bytes);
    return { value, cost: meter.cost };
  } catch (cause) {
    if (meter.cost > costMax) return undefined;
    throw new ValueFormatError({ cause });
  }
}
