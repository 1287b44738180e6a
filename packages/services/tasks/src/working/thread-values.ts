// `postMessage` turns a Buffer into a Uint8Array, and an instance of a class into a plain object. So a value travels with the
// names of its classes. The queue's codec then stores or refuses it, as it does for a handler without a thread.
import { runInThisContext } from "node:vm";
import { OptionError } from "@coterie/options";

export interface PackedValue {
  readonly value: unknown;
  /** The objects in `value` that would lose their class. Null stands for an object without a prototype. */
  readonly classes: ReadonlyMap<object, string | null>;
}

interface Packing {
  pack(value: unknown): PackedValue;
  /** An instance of the program's own class keeps its fields and the name of the class, but no methods. */
  unpack(packed: PackedValue): unknown;
}

/** An expression of the type `Packing`. It is text, because a thread cannot import modules from a bundle. */
export const packingSource = `({
  pack(root) {
    const copies = new Map(), classes = new Map();
    const named = (copy, name) => (classes.set(copy, name), copy);
    const copyOf = (value, depth) => {
      if (typeof value === "function" || typeof value === "symbol") return named({}, typeof value);
      if (typeof value !== "object" || value === null) return value;
      if (copies.has(value)) return copies.get(value);
      if (depth > 1001) return named({}, "value that is nested too deeply");
      const prototype = Object.getPrototypeOf(value);
      const isPlain = Array.isArray(value) || (prototype && !Object.getPrototypeOf(prototype));
      const name = isPlain ? undefined : prototype && (prototype.constructor?.name || "class");
      const builtIn = Object.prototype.toString.call(value) === "[object " + name + "]" ? name : undefined;
      if (builtIn && (ArrayBuffer.isView(value) || /^(Date|RegExp|ArrayBuffer)$/.test(name))) return value;
      const copy = ArrayBuffer.isView(value) ? new Uint8Array(value)
        : Array.isArray(value) ? new Array(value.length)
        : builtIn === "Map" ? new Map() : builtIn === "Set" ? new Set() : {};
      copies.set(value, copy);
      if (ArrayBuffer.isView(value)) return named(copy, name);
      if (builtIn === "Map") for (const [key, one] of value) copy.set(copyOf(key, depth + 1), copyOf(one, depth + 1));
      else if (builtIn === "Set") for (const one of value) copy.add(copyOf(one, depth + 1));
      else if (Array.isArray(value)) value.forEach((one, i) => (copy[i] = copyOf(one, depth + 1)));
      else {
        // Without a prototype, __proto__ is an ordinary key.
        Object.setPrototypeOf(copy, null);
        for (const key of Object.keys(value)) copy[key] = copyOf(value[key], depth + 1);
        const isListed = (key) => Object.prototype.propertyIsEnumerable.call(value, key);
        if (!name && Object.getOwnPropertySymbols(value).some(isListed)) named(copy, "value with symbols for keys");
        else if (!isPlain) named(copy, name);
      }
      return copy;
    };
    return { value: copyOf(root, 0), classes };
  },
  unpack({ value, classes }) {
    for (const [object, name] of classes) {
      const isBuffer = name === "Buffer" && ArrayBuffer.isView(object);
      Object.setPrototypeOf(object, isBuffer ? Buffer.prototype : name && { [name]: class {} }[name].prototype);
    }
    return value;
  },
})`;

let compiled: Packing | undefined;
const packing = (): Packing =>
  (compiled ??= runInThisContext(`(Buffer) => ${packingSource}`)(Buffer) as Packing);

/** Throws `OptionError` for an instance of a class, which only an input's schema can have made. */
export function packForThread(task: object): PackedValue {
  const packed = packing().pack(task);
  for (const name of packed.classes.values())
    if (name !== null && name !== "Buffer")
      throw new OptionError(
        `The input has a ${name}, which cannot be passed to a thread. Create it in the handler instead of the schema.`,
      );
  return packed;
}

export const unpackFromThread = (packed: PackedValue): unknown => packing().unpack(packed);
