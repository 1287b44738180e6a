import { FloatValue, type Table, type Value } from "../../amqp/table.ts";

/** Whether a message's headers match a binding's arguments. An argument without a value matches any value. */
export function matchesHeaders(wanted: Table, headers: Table): boolean {
  const how = wanted.get("x-match");
  const isAny = how === "any" || how === "any-with-x";
  const withX = how === "any-with-x" || how === "all-with-x";
  for (const [name, value] of wanted) {
    if (name === "x-match" || (name.startsWith("x-") && !withX)) continue;
    const given = headers.get(name);
    const matches = given !== undefined && (value === null || isSame(value, given));
    if (matches === isAny) return isAny;
  }
  return !isAny;
}

const isInteger = (value: Value): value is number | bigint =>
  typeof value === "number" || typeof value === "bigint";

/** Whether two values have the same type and are equal. All integers count as one type. */
export function isSame(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (isInteger(a) && isInteger(b)) return BigInt(a) === BigInt(b);
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (a instanceof FloatValue) return b instanceof FloatValue && a.value === b.value;
  if (a instanceof Date) return b instanceof Date && a.getTime() === b.getTime();
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0;
  if (a instanceof Map) return b instanceof Map && isSameTable(a, b);
  if (!(Array.isArray(a) && Array.isArray(b))) return false;
  return a.length === b.length && a.every((item, i) => isSame(item, b[i]));
}

export function isSameTable(a: Table, b: Table): boolean {
  return a.size === b.size && [...a].every(([name, value]) => b.has(name) && isSame(value, b.get(name)!));
}

/** Later times could not be stored exactly. This is more than 30,000 years. */
const delayMsMax = 1e15;

/** The header `x-delay` in whole milliseconds. Like RabbitMQ's plugin, it accepts any number, and digits in a string. */
export function delayOf(headers: Table): number {
  const given = headers.get("x-delay") ?? 0;
  const value = given instanceof FloatValue ? given.value : given;
  const isNumber = isInteger(value) || (typeof value === "string" && /^\d+$/.test(value));
  return isNumber ? Math.min(Math.trunc(Number(value)) || 0, delayMsMax) : 0;
}
