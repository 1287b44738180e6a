import { describe } from "../arguments.ts";

/** Types that JSON.stringify silently changes or drops. */
const altered = new Set(["Map", "Set", "WeakMap", "WeakSet", "Error", "Number", "String", "Boolean"]);

/**
 * The reason why JSON.stringify would lose a nested value; undefined if nothing would be lost. `value` is the value in
 * `holder`, and `written` is the result of its `toJSON`. Omitting an undefined field is not a loss: reading it still returns
 * undefined.
 */
export function lossOf(holder: unknown, value: unknown, written: unknown): string | undefined {
  if (typeof written === "number" && !Number.isFinite(written)) return `${written} would become null`;
  if (typeof written === "function" || typeof written === "symbol") return `${describe(written)} has no JSON`;
  if (written === undefined && Array.isArray(holder)) return "undefined in an array would become null";
  if (written === null && Object.prototype.toString.call(value) === "[object Date]")
    return "an invalid Date would become null";
  if (written === null || typeof written !== "object" || Array.isArray(written)) return undefined;
  if (!isEmptied(written)) return undefined;
  return `${describe(written)} would lose its content: use arrays and plain objects instead`;
}

function isEmptied(value: object): boolean {
  if (ArrayBuffer.isView(value)) return true;
  if (altered.has(Object.prototype.toString.call(value).slice(8, -1))) return true;
  // A plain object's prototype has no prototype. Unlike `=== Object.prototype`, this also works for objects of another realm.
  const prototype = Object.getPrototypeOf(value);
  const plain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return !plain && Object.keys(value).length === 0;
}
