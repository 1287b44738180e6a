// The text of a value that JSON cannot represent: `~`, followed by JSON in which an object with a single key that begins with
// `~` is a tag, such as `{"~bigint":"7"}`. Clients use this file too.
import { kindOfValue, type ValueKind } from "@coterie/node-kit";
import { ObjectLimitError, ObjectValueError } from "../../errors.ts";

/** JSON never begins with it. */
export const richMark = "~";
/** Each value takes a byte or more, so no limit allows more. It stops a huge sparse array before it fills the memory. */
const valuesMax = 4_194_304;
const pathStepsMax = 8;

const isTag = (keys: readonly string[]): boolean => keys.length === 1 && keys[0]!.startsWith(richMark);

/** Returns JSON if the value needs no tag. Throws `ObjectValueError` and `ObjectLimitError`. */
export function writeRich(value: unknown, what: string, depthMax: number): string {
  const tree = new Writer(what, depthMax, false);
  const text = tree.write(value);
  if (tree.hasCycle) return richMark + new Writer(what, depthMax, true).write(value);
  return tree.hasTag ? richMark + text : text;
}

class Writer {
  hasTag = false;
  hasCycle = false;
  readonly #what: string;
  readonly #depthMax: number;
  /** Whether an object that occurs again is written as a reference. Otherwise it is copied, as in JSON. */
  readonly #refers: boolean;
  /** The numbers of the objects so far. Without references, it has only the objects around the current value. */
  readonly #numbers: Map<object, number> = new Map();
  readonly #path: (string | number)[] = [];
  #count = 0;

  constructor(what: string, depthMax: number, refers: boolean) {
    this.#what = what;
    this.#depthMax = depthMax;
    this.#refers = refers;
  }

  write(value: unknown): string {
    if (++this.#count > valuesMax)
      throw new ObjectLimitError(`${this.#what} has more than ${valuesMax} values. Store less data.`);
    if (value === null || typeof value === "string" || typeof value === "boolean")
      return JSON.stringify(value);
    if (typeof value === "number") {
      if (!Number.isFinite(value)) return this.#tag("number", `"${value}"`);
      return Object.is(value, -0) ? "-0" : String(value);
    }
    if (value === undefined) return this.#tag("undefined", "0");
    if (typeof value === "bigint") return this.#tag("bigint", `"${value}"`);
    if (typeof value !== "object") throw this.#refusal(`a ${typeof value}`);
    const number = this.#numbers.get(value);
    if (number !== undefined && this.#refers) return this.#tag("ref", String(number));
    // After a cycle, the text is not used.
    this.hasCycle ||= number !== undefined;
    if (this.hasCycle) return "";
    if (this.#path.length > this.#depthMax) throw this.#refusal(`more than ${this.#depthMax} levels`);
    const kind = kindOfValue(value);
    if (kind === undefined)
      throw this.#refusal(`an instance of ${Object.getPrototypeOf(value).constructor?.name || "a class"}`);
    this.#numbers.set(value, this.#numbers.size);
    const text = this.#object(kind, value);
    if (!this.#refers) this.#numbers.delete(value);
    return text;
  }

  #object(kind: ValueKind, value: object): string {
    const parts: string[] = [];
    switch (kind) {
      case "Date":
        return this.#tag(kind, JSON.stringify(Date.prototype.toJSON.call(value)));
      case "Uint8Array":
      case "Buffer":
        return this.#tag(kind, `"${base64Of(value as Uint8Array)}"`);
      case "array":
        for (const [at, member] of (value as unknown[]).entries()) {
          const text = this.#inside(at, member);
          parts.push(at in value ? text : this.#tag("hole", "0"));
        }
        return `[${parts}]`;
      case "Set":
        for (const member of value as Set<unknown>) parts.push(this.#inside(parts.length, member));
        return this.#tag(kind, `[${parts}]`);
      case "Map":
        for (const [key, member] of value as Map<unknown, unknown>) {
          const step = typeof key === "string" || typeof key === "number" ? key : parts.length / 2;
          parts.push(this.#inside(step, key), this.#inside(step, member));
        }
        return this.#tag(kind, `[${parts}]`);
      case "object": {
        const entries = Object.entries(value).filter(([, member]) => member !== undefined);
        for (const [key, member] of entries)
          parts.push(`${JSON.stringify(key)}:${this.#inside(key, member)}`);
        return isTag(entries.map(([key]) => key)) ? this.#tag(kind, `{${parts}}`) : `{${parts}}`;
      }
    }
  }

  #inside(step: string | number, value: unknown): string {
    this.#path.push(step);
    const text = this.write(value);
    this.#path.pop();
    return text;
  }

  #tag(name: string, content: string): string {
    this.hasTag = true;
    return `{"${richMark}${name}":${content}}`;
  }

  #refusal(found: string): ObjectValueError {
    const place =
      this.#path.length > 0 ? ` at ${this.#path.slice(0, pathStepsMax).join(".").slice(0, 200)}` : "";
    return new ObjectValueError(
      `${this.#what} has ${found}${place}, which cannot be stored. Use plain objects, arrays, Map, Set, Date, Uint8Array and primitive values other than symbols.`,
    );
  }
}

function base64Of(bytes: Uint8Array): string {
  let latin1 = "";
  for (let at = 0; at < bytes.length; at += 8_192)
    latin1 += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + 8_192));
  return btoa(latin1);
}

function bytesOf(base64: string): Uint8Array {
  const latin1 = atob(base64);
  const bytes = new Uint8Array(latin1.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = latin1.charCodeAt(at);
  return bytes;
}

const hole: unique symbol = Symbol();

/** Reads a text that begins with `richMark`. Throws an error if `writeRich` has not written it. */
export function readRich(text: string): unknown {
  const objects: unknown[] = [];
  // An object gets its number before its content is read, because the content may refer to it.
  const numbered = <Value>(value: Value): Value => {
    objects.push(value);
    return value;
  };
  // A key `__proto__` is an own property after `JSON.parse`, so assigning to it does not change the prototype.
  const members = (node: Record<string, unknown>, keys = Object.keys(node)): unknown => {
    numbered(node);
    for (const key of keys) {
      node[key] = read(node[key], Array.isArray(node));
      if (node[key] === hole) delete node[key];
    }
    return node;
  };
  const read = (node: unknown, isInArray = false): unknown => {
    if (typeof node !== "object" || node === null) return node;
    const keys = Object.keys(node);
    if (!isTag(keys)) return members(node as Record<string, unknown>, keys);
    const name = keys[0]!.slice(1);
    const [content] = Object.values(node);
    if (name === "undefined") return undefined;
    if (name === "hole" && isInArray) return hole;
    if (name === "number") return Number(content);
    if (name === "bigint") return BigInt(content);
    if (name === "Date") return numbered(new Date(content ?? Number.NaN));
    if (name === "Uint8Array") return numbered(bytesOf(content));
    // Browsers have no `Buffer`.
    if (name === "Buffer") return numbered(globalThis.Buffer?.from(content, "base64") ?? bytesOf(content));
    if (name === "object" && typeof content === "object") return members(content);
    if (name === "ref" && Number.isInteger(content) && content in objects) return objects[content];
    if (name === "Set" && Array.isArray(content)) {
      const set = numbered(new Set());
      for (const member of content) set.add(read(member));
      return set;
    }
    if (name === "Map" && Array.isArray(content)) {
      const map = numbered(new Map());
      for (let at = 0; at < content.length; at += 2) map.set(read(content[at]), read(content[at + 1]));
      return map;
    }
    throw new ObjectValueError(`A value has the unknown tag ${name.slice(0, 40)}. Update @coterie/objects.`);
  };
  return read(JSON.parse(text.slice(richMark.length)));
}
