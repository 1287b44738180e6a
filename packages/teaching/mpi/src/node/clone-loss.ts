import { inspect } from "node:util";

/** The built-in classes, other than views of bytes and errors, whose instances `node:v8` restores. */
const restored: ReadonlySet<string> = new Set(
  "Array Map Set Date RegExp ArrayBuffer Number String Boolean BigInt".split(" "),
);
const restoredErrors: ReadonlySet<string> = new Set(
  "Error EvalError RangeError ReferenceError SyntaxError TypeError URIError".split(" "),
);
/** The built-in errors that `node:v8` restores as a plain `Error`, and their fields. */
const flattenedErrors: ReadonlyMap<string, readonly string[]> = new Map([
  ["AggregateError", ["errors"]],
  ["SuppressedError", ["error", "suppressed"]],
  ["DOMException", ["name", "message", "code"]],
]);

/** What `node:v8` drops of an error. */
export interface ErrorParts {
  readonly className: string;
  readonly properties: PropertyDescriptorMap;
}

export function restoreError(error: object, { className, properties }: ErrorParts): void {
  if (flattenedErrors.has(className))
    Object.setPrototypeOf(error, Reflect.get(globalThis, className).prototype);
  Object.defineProperties(error, properties);
}

/**
 * Describes the first object that `serialize` of `node:v8` would change or refuse. Undefined if there is none. The parts of
 * errors that it drops are added to `errors` instead.
 */
export function findCloneLoss(data: unknown, errors: Map<object, ErrorParts>): string | undefined {
  if (!isObject(data)) return undefined;
  // The loop also visits the objects that it adds.
  const objects = new Set<object>([data]);
  const add = (member: unknown): void => {
    if (isObject(member)) objects.add(member);
  };
  for (const value of objects) {
    const loss = lossOf(value);
    if (loss !== undefined) return loss;
    if (ArrayBuffer.isView(value)) continue;
    const members = isLongList(value) ? value : Object.values(value);
    for (let i = 0; i < members.length; i++) add(members[i]);
    if (Array.isArray(value)) continue;
    const tag = tagOf(value);
    if (tag === "Map") for (const key of (value as Map<unknown, unknown>).keys()) add(key);
    if (tag === "Map" || tag === "Set") for (const member of (value as Set<unknown>).values()) add(member);
    if (tag !== "Error") continue;
    add((value as Error).cause);
    const parts = partsOf(value);
    const properties = Object.values(parts.properties);
    for (const property of properties) add(property.value);
    if (properties.length > 0) errors.set(value, parts);
  }
  return undefined;
}

const isObject = (value: unknown): value is object =>
  typeof value === "function" || (typeof value === "object" && value !== null);

function tagOf(value: object): string {
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  return tag === "DOMException" ? "Error" : tag;
}

const onlyNames = { maxArrayLength: 0, depth: 0, showHidden: false, breakLength: Number.POSITIVE_INFINITY };

/** A long, dense array without named properties. Only `inspect` finds those without listing every element. */
function isLongList(value: object): value is unknown[] {
  if (!Array.isArray(value) || value.length < 1_000 || !(value.length >>> 1 in value)) return false;
  return inspect(value, onlyNames).endsWith(" more items ]");
}

function partsOf(error: object): ErrorParts {
  const className: string = Object.getPrototypeOf(error)?.constructor?.name;
  const own = Object.keys(error);
  const properties = [...(flattenedErrors.get(className) ?? []), ...own].map((key) => [
    key,
    { value: Reflect.get(error, key), enumerable: own.includes(key), writable: true, configurable: true },
  ]);
  return { className, properties: Object.fromEntries(properties) };
}

/** Classes are recognized by name, because test runners create values in other realms. */
function lossOf(value: object): string | undefined {
  if (typeof value === "function") return value.name ? `the function ${value.name}` : "a function";
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) {
    if (prototype !== null && prototype !== Object.prototype && Object.keys(prototype).length > 0)
      return "an object with inherited properties";
    const isEnumerable = (key: symbol): boolean => Object.prototype.propertyIsEnumerable.call(value, key);
    return Object.getOwnPropertySymbols(value).some(isEnumerable) ? "an object with a symbol key" : undefined;
  }
  if (prototype === Array.prototype || Buffer.isBuffer(value)) return undefined;
  // Fake timers replace `Date` with a subclass.
  const name: string = prototype === Date.prototype ? "Date" : prototype.constructor?.name || "a class";
  const tag = tagOf(value);
  if (name === tag && (ArrayBuffer.isView(value) || name === "Array")) return undefined;
  const isRestored =
    tag === "Error"
      ? restoredErrors.has(name) || flattenedErrors.has(name)
      : name === tag && restored.has(name);
  if (!isRestored) return `an instance of ${name}`;
  return name !== "String" && tag !== "Error" && Object.keys(value).length > 0
    ? `the properties of this ${name}`
    : undefined;
}
