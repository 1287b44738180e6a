import { syncResult } from "@coterie/options";
import { readIds, writeIds } from "../bytes/ids.ts";
import { kind } from "../bytes/kind.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { InvalidArgumentError } from "../errors.ts";
import { type DottedEntry, type DottedVersionVectorSet, dottedVersionVectorSet, entriesOf } from "./set.ts";

/* kind | ids | for each id: counter, n, n values as chunks, newest first | checksum */

/** Encodes a set, with `encodeValue` for its values. The encoding is canonical if `encodeValue` is. */
export function encodeDottedVersionVectorSet<Value>(
  set: DottedVersionVectorSet<Value>,
  encodeValue: (value: Value) => Uint8Array,
): Uint8Array {
  const writer = new Writer(kind.dottedVersionVectorSet);
  const entries = entriesOf(set);
  writeIds(
    writer,
    entries.map(({ id }) => id),
  );
  for (const { counter, values } of entries) {
    writer.integer(counter);
    writer.integer(values.length);
    for (const value of values) writer.chunk(checkedBytes(encodeValue(value)));
  }
  return writer.finish();
}

/** The writer would store a string as zeros, under a valid checksum. It copies any list of bytes correctly. */
function checkedBytes(bytes: Uint8Array): Uint8Array {
  if (bytes?.BYTES_PER_ELEMENT === 1) return bytes;
  syncResult("encodeValue", bytes, InvalidArgumentError);
  // A plain array may rely on the conversion to bytes, as in [n >> 8, n, true].
  const isValid = Array.isArray(bytes) ? (value: unknown) => !Number.isNaN(Number(value ?? 0)) : fitsByte;
  if (Number.isInteger(bytes?.length) && Array.prototype.every.call(bytes, isValid)) return bytes;
  throw new InvalidArgumentError("encodeValue must return a Uint8Array. Convert a string with TextEncoder.");
}

function fitsByte(value: number): boolean {
  return Number.isInteger(value) && value >= -128 && value <= 255;
}

/**
 * Decodes the result of `encodeDottedVersionVectorSet`. `decodeValue` gets a copy of each value's bytes. Throws
 * `MalformedBytesError` for anything else. If `decodeValue` throws, its error is the `cause`.
 */
export function decodeDottedVersionVectorSet<Value>(
  bytes: Uint8Array,
  decodeValue: (bytes: Uint8Array) => Value,
): DottedVersionVectorSet<Value> {
  const reader = new Reader(bytes, kind.dottedVersionVectorSet);
  const entries = readIds(reader).map((id): DottedEntry<Value> => {
    const counter = reader.integer();
    const count = reader.count(1);
    if (counter === 0 || count > counter) reader.fail("A replica has more values than writes");
    return { id, counter, values: Array.from({ length: count }, () => readValue(reader, decodeValue)) };
  });
  reader.finish();
  return dottedVersionVectorSet(entries);
}

function readValue<Value>(reader: Reader, decodeValue: (bytes: Uint8Array) => Value): Value {
  // Not slice(), which for a Node.js Buffer returns a view of the message.
  const bytes = new Uint8Array(reader.chunk());
  let value: Value;
  try {
    value = decodeValue(bytes);
  } catch (cause) {
    return reader.fail("The decoder rejected a value", cause);
  }
  return syncResult("decodeValue", value, InvalidArgumentError);
}
