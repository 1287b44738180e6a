import { textHash } from "../simple/state-hash.ts";

/** A hash of a value that `values()` can encode. The order of an object's fields does not count, nor do undefined fields. It is stored. */
export function fingerprintOf(value: unknown): number {
  return textHash(textOf(value, new Set()));
}

function textOf(value: unknown, parents: Set<object>): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (value instanceof Date) return `@${value.getTime()}`;
  if (value instanceof Uint8Array) return `#${value.join()}`;
  if (parents.has(value)) return "^";
  parents.add(value);
  const entries =
    Symbol.iterator in value
      ? Array.from(value as Iterable<unknown>, (item) => textOf(item, parents))
      : Object.entries(value)
          .flatMap(([name, item]) =>
            item === undefined ? [] : `${JSON.stringify(name)}:${textOf(item, parents)}`,
          )
          .sort();
  parents.delete(value);
  return `[${entries.join()}]`;
}
