/** The built-in classes, other than views of bytes and errors, whose instances `node:v8` restores. */
const restored: ReadonlySet<string> = new Set(
  "Array Map Set Date RegExp ArrayBuffer Number String Boolean BigInt".split(" "),
);
const restoredErrors: ReadonlySet<string> = new Set(
  "Error EvalError RangeError ReferenceError SyntaxError TypeError URIError".split(" "),
);

/**
 * Describes the first object that `serialize` of `node:v8` would silently change. Undefined if there is none. It also drops the
 * properties of errors, which are added to `properties` instead.
 */
export function findCloneLoss(data: unknown, properties: Map<object, object>): string | undefined {
  if (typeof data !== "object" || data === null) return undefined;
  // The loop also visits the objects that it adds.
  const objects = new Set<object>([data]);
  const add = (member: unknown): void => {
    if (typeof member === "object" && member !== null) objects.add(member);
  };
  for (const value of objects) {
    const loss = lossOf(value);
    if (loss !== undefined) return loss;
    if (ArrayBuffer.isView(value)) continue;
    for (const member of Object.values(value)) add(member);
    if (Array.isArray(value)) continue;
    const tag = tagOf(value);
    if (tag === "Map") for (const key of (value as Map<unknown, unknown>).keys()) add(key);
    if (tag === "Map" || tag === "Set") for (const member of (value as Set<unknown>).values()) add(member);
    if (tag !== "Error") continue;
    add((value as Error).cause);
    if (Object.keys(value).length > 0) properties.set(value, Object.fromEntries(Object.entries(value)));
  }
  return undefined;
}

const tagOf = (value: object): string => Object.prototype.toString.call(value).slice(8, -1);

/** Classes are recognized by name, because test runners create values in other realms. */
function lossOf(value: object): string | undefined {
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
  const isRestored = tag === "Error" ? restoredErrors.has(name) : name === tag && restored.has(name);
  if (!isRestored) return `an instance of ${name}`;
  return name !== "String" && tag !== "Error" && Object.keys(value).length > 0
    ? `the properties of this ${name}`
    : undefined;
}
