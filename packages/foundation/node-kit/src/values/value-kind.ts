export type ValueKind = "array" | "object" | "Date" | "Map" | "Set" | "Uint8Array" | "Buffer";

const tags: ReadonlyMap<unknown, string> = new Map([
  ["Date", "[object Date]"],
  ["Map", "[object Map]"],
  ["Set", "[object Set]"],
  ["Uint8Array", "[object Uint8Array]"],
  ["Buffer", "[object Uint8Array]"],
]);

/**
 * Tells which kind of storable object a value is; undefined for other classes, including subclasses. It compares no prototypes,
 * because test runners such as Jest create values in other realms. `@coterie/state-machine` has the same rules.
 */
export function kindOfValue(value: object): ValueKind | undefined {
  if (Array.isArray(value)) return "array";
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return "object";
  // Fake timers replace `Date` with a subclass.
  if (prototype === Date.prototype) return "Date";
  const name = prototype.constructor?.name;
  return tags.get(name) === tagOf(value) ? name : undefined;
}

/** Like `instanceof Uint8Array`, also for a value of another realm. */
export const isBytes = (value: unknown): value is Uint8Array =>
  ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";

/** Like `instanceof Date`, also for a value of another realm. */
export const isDate = (value: unknown): value is Date =>
  value instanceof Date || tagOf(value) === "[object Date]";

/**
 * Like `instanceof Error`, also for a value of another realm. Under Jest, that includes all errors of Node's own modules.
 */
export const isError = (value: unknown): value is Error =>
  value instanceof Error || ["[object Error]", "[object DOMException]"].includes(tagOf(value));

const tagOf = (value: unknown): string => Object.prototype.toString.call(value);
