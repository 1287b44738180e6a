import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { syncResult } from "../callbacks.ts";
import { CorruptBytesError, CrdtError, InvalidArgumentError } from "../errors.ts";
import { boolean, type Codec, integer, json, type Key, number, readWith, text } from "./codec.ts";

/** Reused for all trial encodings. Only one trial is in progress at any time. */
const trial: Writer = new Writer();

/** Codecs whose decoded values are immutable and equal to the written values. */
const faithful: ReadonlySet<unknown> = new Set([text, integer, number, boolean]);

/**
 * Encodes and decodes a value, so that this replica stores exactly what all other replicas will read, and later changes to the
 * caller's object have no effect. Throws the codec's error, or InvalidArgumentError, for values that cannot be encoded: once
 * stored, such a value would make every later encoding fail.
 */
export function normalizeValue<T>(codec: Codec<T>, value: T): T {
  if (codec === json && isItself(value)) return value;
  trial.reset();
  let written: unknown;
  try {
    written = codec.write(trial, value);
    // These two codecs convert values of other types.
    const isConverted =
      codec === boolean ? typeof value !== "boolean" : codec === number && typeof value !== "number";
    return faithful.has(codec) && isItself(value) && !isConverted
      ? value
      : readBack(codec, new Reader(trial.bytes()));
  } catch (cause) {
    // An async `write` works as long as it awaits nothing.
    syncResult("codec.write", written);
    if (cause instanceof CrdtError && !(cause instanceof CorruptBytesError)) throw cause;
    throw new InvalidArgumentError(`The value cannot be written: ${String(cause)}.`, { cause });
  }
}

/** Decodes the value like a remote replica, which reads the value from a longer encoding and must find its end. */
function readBack<T>(codec: Codec<T>, reader: Reader): T {
  const value = readWith(codec, reader);
  reader.finish();
  return value;
}

/** Normalizes a set element or map key, which must be text, a number or a boolean. */
export function normalizeKey<K extends Key>(codec: Codec<K>, key: K): K {
  if (key === undefined)
    throw new InvalidArgumentError(
      "The set element or map key is missing. Outside documents, the replica's id comes first, " +
        'as in add(state, "ann", "draft"), but only for orSet.add, removeWinsSet and lwwMap.',
    );
  const taken = normalizeValue(codec, key);
  if (!["string", "number", "boolean"].includes(typeof taken))
    throw new InvalidArgumentError("Set elements and map keys must be text, numbers or booleans.");
  return taken;
}

/** Whether a value is immutable and decodes to itself, so that no copy is needed. */
function isItself(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}
