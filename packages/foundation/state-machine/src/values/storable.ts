// What the encoding would drop or change is refused. The functions here return it in words for `NotKeptError`.
import { kinds } from "./kinds.ts";

/** The classes that can be stored, by name. Their subclasses cannot. `kindOfValue` of `@coterie/node-kit` has the same list. */
const tags: ReadonlyMap<unknown, string> = new Map([
  ["Date", "[object Date]"],
  ["Map", "[object Map]"],
  ["Set", "[object Set]"],
  ["Uint8Array", "[object Uint8Array]"],
  ["Buffer", "[object Uint8Array]"],
]);

const bufferPrototype: unknown = globalThis.Buffer?.prototype;
/** An array's properties can only be listed together with its items, which would block the event loop for a longer array. */
const listedItemsMax = 1_048_576;

/** The kind of an object, or why it cannot be stored. */
export function kindOf(value: object): number | string {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Object.prototype && !Array.isArray(value)) return plain(kinds.object, value);
  // Prototypes are not only compared, because test runners such as Jest create values in other realms.
  if (Array.isArray(value)) {
    if (!Array.isArray(prototype)) return `a ${prototype?.constructor?.name || "subclass of Array"}`;
    return hasNamedProperty(value) ? "an array with named properties" : kinds.array;
  }
  if (prototype === null) return plain(kinds.record, value);
  if (Object.getPrototypeOf(prototype) === null)
    return Object.keys(prototype).length > 0
      ? "an object with inherited properties"
      : plain(kinds.object, value);
  if (prototype === Uint8Array.prototype && ArrayBuffer.isView(value)) return kinds.bytes;
  if (prototype === bufferPrototype && ArrayBuffer.isView(value)) return kinds.buffer;
  // Fake timers replace `Date` with a subclass.
  const name = prototype === Date.prototype ? "Date" : prototype.constructor?.name;
  if (tags.get(name) !== Object.prototype.toString.call(value)) return `a ${name || "class"}`;
  if (name === "Buffer") return kinds.buffer;
  if (name === "Uint8Array") return kinds.bytes;
  if (Object.keys(value).length > 0 || hasSymbolKey(value)) return `a ${name} with named properties`;
  return name === "Map" ? kinds.map : name === "Set" ? kinds.set : kinds.date;
}

function plain(kind: number, value: object): number | string {
  return hasSymbolKey(value) ? "an object with symbols for keys" : kind;
}

function hasSymbolKey(value: object): boolean {
  for (const key of Object.getOwnPropertySymbols(value))
    if (Object.prototype.propertyIsEnumerable.call(value, key)) return true;
  return false;
}

function hasNamedProperty(array: readonly unknown[]): boolean {
  if (array.length > listedItemsMax) return false;
  // Unlike the keys, the values are listed without a string for each item. But a hole could make up for a property.
  if (Object.values(array).length === array.length && !array.includes(undefined)) return false;
  const last = Object.keys(array).at(-1);
  return last !== undefined && !(/^(0|[1-9]\d*)$/.test(last) && Number(last) < array.length);
}

/**
 * A command or a result is a copy by definition. A state lives on, and must behave like its restored copy, so it has more rules.
 * One instance checks one state.
 */
export class StateRules {
  /** Only Node can recognize a proxy. */
  readonly #isProxy: ((value: unknown) => boolean) | undefined =
    globalThis.process?.getBuiltinModule?.("node:util")?.types.isProxy;
  readonly #views: Map<ArrayBufferLike, Uint8Array[]> = new Map();

  lossOf(value: object, kind: number, keys: readonly unknown[] | undefined): string | undefined {
    if (this.#isProxy?.(value)) return "a Proxy";
    if (kind === kinds.object || kind === kinds.record) {
      const isComplete = Object.getOwnPropertyNames(value).length === keys!.length;
      return isComplete ? undefined : "an object with a property that is not enumerable";
    }
    if (kind === kinds.bytes || kind === kinds.buffer) this.#note(value as Uint8Array);
    else if (kind === kinds.array && hasSymbolKey(value)) return "an array with named properties";
    return undefined;
  }

  #note(view: Uint8Array): void {
    if (view.length === 0) return;
    const others = this.#views.get(view.buffer);
    if (others) others.push(view);
    else this.#views.set(view.buffer, [view]);
  }

  /** Called after the last object. */
  lossOfWhole(): string | undefined {
    for (const views of this.#views.values()) {
      if (views.length === 1) continue;
      let end = 0;
      for (const { byteOffset, length } of views.sort((one, other) => one.byteOffset - other.byteOffset)) {
        if (byteOffset < end) return "a state with Uint8Arrays that overlap in memory";
        end = byteOffset + length;
      }
    }
    return undefined;
  }
}
