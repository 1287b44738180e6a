import { hash } from "node:crypto";
import { isBytes, isDate, kindOfValue } from "@coterie/node-kit";

/** A short text that is the same for equal values, in any process and release. The order of properties does not count. */
export function fingerprintOf(value: unknown): string {
  const text = hash("sha256", textOf(value, []), "base64url");
  // A slice would keep the whole text in memory.
  return Buffer.from(text, "latin1").toString("latin1", 0, 22);
}

function textOf(value: unknown, parents: readonly unknown[]): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return String(value);
  if (parents.includes(value)) return `parent ${parents.indexOf(value)}`;
  if (isDate(value)) return `date ${value.getTime()}`;
  if (isBytes(value)) return `bytes(${value.join()})`;
  const path = [...parents, value];
  const textsOf = (items: Iterable<unknown>): string[] => Array.from(items, (item) => textOf(item, path));
  if (Array.isArray(value)) return `[${textsOf(value)}]`;
  if (kindOfValue(value) === "Set") return `set(${textsOf(value as Iterable<unknown>).sort()})`;
  if (kindOfValue(value) === "Map") return `map(${textsOf(value as Iterable<unknown>).sort()})`;
  return `{${textsOf(Object.entries(value)).sort()}}`;
}
