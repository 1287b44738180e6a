const depthMax = 1_000;

export interface JsonLossOptions {
  /** Accepts an object with `toJSON`, such as a `Date`, if JSON keeps what this method returns. Default: false. */
  readonly allowsToJson?: boolean;
  /** Accepts an instance of a program's own class that has public fields, and checks these fields. Default: false. */
  readonly allowsInstances?: boolean;
  /** With `allowsInstances`, still refuses an instance that has a getter for a private field. Default: false. */
  readonly checksGetters?: boolean;
  /** Also looks for symbol keys and for named properties of arrays, which is slower. Default: false. */
  readonly checksKeys?: boolean;
}

/**
 * Describes the first value that JSON would lose or change, such as `NaN at items.0.price`. Undefined if there is none.
 */
export function findJsonLoss(value: unknown, options: JsonLossOptions = {}): string | undefined {
  const loss = lossOf(value, 0, options);
  if (loss === undefined) return undefined;
  return loss.path.length > 0 ? `${loss.found} at ${loss.path.slice(0, 8).join(".")}` : loss.found;
}

interface Loss {
  readonly found: string;
  readonly path: (string | number)[];
}

function lossOf(value: unknown, depth: number, options: JsonLossOptions): Loss | undefined {
  if (value === null || typeof value === "string" || typeof value === "boolean") return undefined;
  if (typeof value === "number")
    return Number.isFinite(value) ? undefined : { found: String(value), path: [] };
  if (typeof value !== "object")
    return { found: value === undefined ? "undefined" : `a ${typeof value}`, path: [] };
  if (depth >= depthMax) return { found: `a cycle or more than ${depthMax} levels`, path: [] };
  if (options.allowsToJson && "toJSON" in value && typeof value.toJSON === "function") {
    const converted: unknown = value.toJSON();
    if (converted === null)
      return { found: "an invalid Date, or another toJSON that returns null", path: [] };
    if (converted !== value) return lossOf(converted, depth + 1, options);
  }
  const prototype = Object.getPrototypeOf(value);
  const isArray = Array.isArray(value);
  if (!isPlain(prototype, isArray)) {
    const instance = `an instance of ${prototype.constructor?.name ?? "a class"}`;
    if (!(options.allowsInstances && hasFields(value))) return { found: instance, path: [] };
    const getter = options.checksGetters ? privateGetterOf(prototype) : undefined;
    if (getter !== undefined) return { found: `the private field "${getter}" of ${instance}`, path: [] };
  }
  if (!options.allowsToJson && definesItsJson(value)) {
    const converted = value.toJSON();
    if (converted !== value) return lossOf(converted, depth + 1, options);
  }
  // An iterator is much slower here.
  const keys = isArray ? undefined : Object.keys(value);
  const { length } = keys ?? (value as unknown[]);
  for (let i = 0; i < length; i++) {
    const key = keys === undefined ? i : keys[i]!;
    const member = (value as Record<string | number, unknown>)[key];
    // A property that is undefined reads the same after JSON has left it out.
    const loss = member === undefined && !isArray ? undefined : lossOf(member, depth + 1, options);
    if (loss === undefined) continue;
    loss.path.unshift(key);
    return loss;
  }
  return options.checksKeys ? lostKeyOf(value) : undefined;
}

function isPlain(prototype: object | null, isArray: boolean): boolean {
  if (prototype === null || prototype === (isArray ? Array.prototype : Object.prototype)) return true;
  // Other prototypes are recognized by their depth, because test runners create values in other realms.
  const base = isArray ? Object.getPrototypeOf(prototype) : prototype;
  return base === null || Object.getPrototypeOf(base) === null;
}

/** Only the source text shows private fields. A getter that computes its value from public fields loses nothing. */
function privateGetterOf(prototype: object): string | undefined {
  for (let one = prototype; Object.getPrototypeOf(one) !== null; one = Object.getPrototypeOf(one))
    for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(one)))
      if (get && /this\.#[\w$]+(?![\w$(])|__(?:classPrivateFieldGet|privateGet)\b/.test(String(get)))
        return name;
  return undefined;
}

/** A `toJSON` that was hidden on one object is no accident: it gives the form in which its author sends the object. */
function definesItsJson(value: object): value is { toJSON(): unknown } {
  if (typeof (value as { toJSON?: unknown }).toJSON !== "function") return false;
  return Object.getOwnPropertyDescriptor(value, "toJSON")?.enumerable === false;
}

/** False for built-in classes such as `Map` and `Error`, and for classes whose fields are all private. */
function hasFields(value: object): boolean {
  return Object.prototype.toString.call(value) === "[object Object]" && Object.keys(value).length > 0;
}

function lostKeyOf(value: object): Loss | undefined {
  // `Object.keys` would make a string of each index.
  if (Array.isArray(value) && Object.values(value).length > value.length)
    return { found: "an array with named properties", path: [] };
  const isEnumerable = (key: symbol): boolean => Object.prototype.propertyIsEnumerable.call(value, key);
  return Object.getOwnPropertySymbols(value).some(isEnumerable)
    ? { found: "a symbol key", path: [] }
    : undefined;
}
