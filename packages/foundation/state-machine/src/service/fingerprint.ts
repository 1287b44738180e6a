import { textHash } from "../simple/state-hash.ts";

/** A hash of a value that `values()` can encode. The order within an object, map or set does not count, nor do undefined fields. It is stored. */
export function fingerprintOf(value: unknown): number {
  return textHash(textOf(value, new Set()));
}

function textOf(value: unknown, parents: Set<object>): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return String(value);
  // These checks also hold for values of another realm.
  if (Object.prototype.toString.call(value) === "[object Date]") return `@${Number(value)}`;
  if (ArrayBuffer.isView(value)) return `#${(value as Uint8Array).join()}`;
  if (parents.has(value)) return "^";
  parents.add(value);
  const inner = (item: unknown): string => textOf(item, parents);
  const fieldOf = ([name, item]: [string, unknown]): string[] =>
    item === undefined ? [] : [`${inner(name)}:${inner(item)}`];
  let text: string;
  if (Array.isArray(value)) text = `[${value.map(inner)}]`;
  else if (Symbol.iterator in value)
    text = `${"get" in value ? "map" : "set"}(${Array.from(value as Iterable<unknown>, inner).sort()})`;
  else text = `{${Object.entries(value).flatMap(fieldOf).sort()}}`;
  parents.delete(value);
  return text;
}
