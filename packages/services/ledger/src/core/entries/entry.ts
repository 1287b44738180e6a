import { findJsonLoss } from "@coterie/node-kit";
import { LedgerOptionError } from "../../errors.ts";

/** An entry's content. Strings and bytes are stored unchanged, and other values as JSON. Receipts cover these bytes. */
export type Entry = Uint8Array | string | object | number | boolean | null;

/** The public format stores the length of an entry in 16 bits. */
export const entryBytesMax = 65_535;

/** Returns an entry's bytes. Throws `LedgerOptionError` if they would lose a part of the value, or if it is too large. */
export function entryBytes(entry: Entry): Uint8Array {
  if (entry instanceof Uint8Array) return checked(entry);
  // JSON would turn buffers into `{}` or a list of numbers.
  if (Object.prototype.toString.call(entry) === "[object ArrayBuffer]")
    return checked(new Uint8Array(entry as ArrayBuffer));
  if (ArrayBuffer.isView(entry))
    return checked(new Uint8Array(entry.buffer, entry.byteOffset, entry.byteLength));
  if (typeof entry === "string" && !entry.isWellFormed())
    throw new LedgerOptionError(
      "The entry has half of a surrogate pair, which UTF-8 cannot store. Use `toWellFormed()`.",
    );
  const text = typeof entry === "string" ? entry : jsonOf(entry);
  if (text === undefined)
    throw new LedgerOptionError(`An entry must be a string, bytes or a JSON value, not ${typeof entry}.`);
  return checked(Buffer.from(text, "utf8"));
}

function jsonOf(entry: Entry): string | undefined {
  let loss: string | undefined;
  try {
    const text = JSON.stringify(entry) as string | undefined;
    loss = text && findJsonLoss(entry, { allowsToJson: true, allowsInstances: true, checksKeys: true });
    if (loss === undefined) return text;
  } catch (error) {
    throw new LedgerOptionError(`The entry is invalid: ${(error as Error).message}`, { cause: error });
  }
  throw new LedgerOptionError(
    `The entry has ${loss}, which JSON cannot store. Use plain objects, arrays, strings, finite numbers, booleans, null, or objects with toJSON. To verify an entry that is already stored, pass its bytes or its JSON text.`,
  );
}

function checked(bytes: Uint8Array): Uint8Array {
  if (bytes.length > entryBytesMax)
    throw new LedgerOptionError(
      `An entry can have at most ${entryBytesMax.toLocaleString("en-US")} bytes, not ${bytes.length.toLocaleString("en-US")}. Store the data elsewhere and append its hash.`,
    );
  return bytes;
}
