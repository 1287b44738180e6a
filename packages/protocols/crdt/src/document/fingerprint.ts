import { describe } from "../arguments.ts";
import { Writer } from "../bytes/writer.ts";
import { InvalidArgumentError } from "../errors.ts";
import { boolean, type Codec, number } from "../kernel/codec.ts";
import { normalizeValue } from "../kernel/normalize.ts";
import { unitsToString } from "../text/units.ts";

/** The encoding of a valid value as a string. Values are equal if their fingerprints are equal. */
export function fingerprint<T>(codec: Codec<T>, value: T): string {
  const writer = new Writer(64);
  codec.write(writer, value);
  return unitsToString(new Uint16Array(writer.bytes()));
}

/** The value as a replica would store it. Also rejects values that the codecs of numbers and booleans would convert. */
export function checkedValue(codec: Codec<unknown>, value: unknown): unknown {
  const type = codec === number ? "number" : codec === boolean ? "boolean" : typeof value;
  if (typeof value !== type) throw new InvalidArgumentError(`It must be a ${type}, not ${describe(value)}.`);
  return normalizeValue(codec, value);
}
