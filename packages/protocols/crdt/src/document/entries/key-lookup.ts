import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import type { Entry } from "./entry.ts";

/** Bytes of 1.x have a part that this document's schema lacks, and do not describe it. */
export class UnknownPartError extends InvalidUpdateError {
  constructor(where: string, options?: ErrorOptions) {
    super(
      `this document's schema lacks ${where}. Open the data once with a schema that has that field`,
      options,
    );
  }
}

/** The part at a key. Throws CorruptBytesError if the key is not a path, and InvalidUpdateError if the schema has no part there. */
export function partAt(top: Entry, key: string): Entry {
  const part = namesOf(key).reduce<Entry | undefined>((at, name) => at && below(at, name), top);
  if (part?.shape.isPart) return part;
  throw new InvalidUpdateError(`this document's schema has no part at ${key}`);
}

/** The entry with this name directly below an entry; undefined if the schema has none. */
export function below(entry: Entry, name: string | 0): Entry | undefined {
  if (name === 0) return entry.isKey ? entry.mark : undefined;
  if (entry.shape.values !== undefined) return entry.under(name);
  const number = entry.shape.slotOf(name);
  return number === undefined ? undefined : entry.field(number);
}

export function namesOf(key: string): readonly (string | 0)[] {
  let path: unknown;
  try {
    path = JSON.parse(key);
  } catch (cause) {
    throw new CorruptBytesError("a path is invalid", { cause });
  }
  const isPath =
    Array.isArray(path) &&
    path.every((part, at) => typeof part === "string" || (part === 0 && at === path.length - 1));
  if (!isPath || JSON.stringify(path) !== key) throw new CorruptBytesError("a path is invalid");
  return path as (string | 0)[];
}
