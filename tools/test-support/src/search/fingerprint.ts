// Identifies the state of an object by everything that it can reach, including private fields. Functions are left out.
import { hash } from "node:crypto";
import { Session } from "node:inspector";
import { setFlagsFromString } from "node:v8";

// The inspector lists the private fields of a class. It is too slow to read them each time, so V8's own function does that.
setFlagsFromString("--allow-natives-syntax");
const readPrivate = new Function("object", "name", "return %GetPrivateMember(object, name)") as (
  object: object,
  name: string,
) => unknown;

const privateNames: Map<unknown, readonly string[]> = new Map();
/** Frozen objects, such as messages, are shared by many states, so they are printed once. */
const frozen: WeakMap<object, string> = new WeakMap();

/** Equal for two values with the same content. The order of properties and of the entries of maps and sets counts. */
export function fingerprint(value: unknown): string {
  return hash("sha1", print(value, []), "base64");
}

/** All fields of an object by their names, including the private ones. */
export function fieldsOf(object: object): Map<string, unknown> {
  const hidden = privateNamesOf(object).map((name) => [name, readPrivate(object, name)] as const);
  return new Map([...Object.entries(object), ...hidden]);
}

/** Freezes a value and everything in it, except bytes. */
export function freeze<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  for (const part of Object.values(value)) freeze(part);
  frozen.set(value, print(value, []));
  return Object.freeze(value);
}

function print(value: unknown, path: object[]): string {
  if (typeof value === "string") return `${value.length}"${value}`;
  if (typeof value === "function") return "code";
  if (typeof value !== "object" || value === null) return String(value);
  if (Reflect.get(value, Symbol.toStringTag) === "Module") return "code";
  const known = frozen.get(value);
  if (known !== undefined) return known;
  if (ArrayBuffer.isView(value)) return printNumbers(value as Uint8Array);
  if (path.includes(value)) return `^${path.indexOf(value)}`;
  path.push(value);
  let text = "";
  if (Array.isArray(value) || value instanceof Set || value instanceof Map)
    for (const item of value) text += `${print(item, path)},`;
  else {
    for (const name in value) text += `${name}:${print((value as Record<string, unknown>)[name], path)},`;
    for (const name of privateNamesOf(value)) text += `${print(readPrivate(value, name), path)},`;
  }
  path.pop();
  return `{${text}}`;
}

function printNumbers(numbers: Uint8Array): string {
  let end = numbers.length;
  while (end > 0 && numbers[end - 1] === 0) end--;
  let text = `${numbers.length}<`;
  for (let at = 0; at < end; at++) text += `${numbers[at]},`;
  return `${text}>`;
}

function privateNamesOf(object: object): readonly string[] {
  const known = privateNames.get(object.constructor);
  if (known !== undefined) return known;
  const tag = Object.prototype.toString.call(object);
  if (!/ (Object|Error)]/.test(tag)) throw new Error(`Cannot look into ${tag}.`);
  const names: string[] = [];
  const session = new Session();
  session.connect();
  Reflect.set(globalThis, "inspected", object);
  // A session in the same thread responds at once.
  session.post("Runtime.evaluate", { expression: "inspected" }, (_, { result }) =>
    session.post("Runtime.getProperties", { objectId: result.objectId!, ownProperties: true }, (_, found) => {
      const { privateProperties = [] } = found as { privateProperties?: { name: string; value?: unknown }[] };
      for (const { name, value } of privateProperties) if (value !== undefined) names.push(name);
    }),
  );
  Reflect.deleteProperty(globalThis, "inspected");
  session.disconnect();
  privateNames.set(object.constructor, names);
  return names;
}
