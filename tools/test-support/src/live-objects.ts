// Counts everything that survives a garbage collection, including what only closures and private fields refer to.
import { type Runtime, Session } from "node:inspector/promises";
import { types } from "node:util";

/** How many objects there are of each kind, such as `Timeout`, `function onClose` or `Map entry: {id,name}`. */
export type Counts = ReadonlyMap<string, number>;

/** Objects with more properties than this are dictionaries. */
const fieldsMax = 40;

export async function countLiveObjects(): Promise<Counts> {
  const counts = new Map<string, number>();
  ownResults.add(counts);
  const add = (kind: string, count = 1): void => void counts.set(kind, (counts.get(kind) ?? 0) + count);
  const objects = await liveObjects();
  const kinds = new Map<unknown, string>();
  const kindOf = (value: unknown): string =>
    Object(value) === value ? (kinds.get(value) ?? "other object") : value === null ? "null" : typeof value;
  for (const object of objects) kinds.set(object, describe(object));
  const ignored = new Set(objects.filter((object) => kinds.get(object) === "Client").map(fetchQueueOf));
  for (const [object, kind] of kinds) {
    if (ownResults.has(object as object) || ignored.has(object)) continue;
    add(kind);
    if (Array.isArray(object)) {
      for (const item of Object.values(object)) add(`Array item: ${kindOf(item)}`);
    } else if (types.isMap(object) || types.isSet(object)) {
      const { values } = (types.isMap(object) ? Map : Set).prototype;
      for (const item of Reflect.apply(values, object, [])) add(`${kind} entry: ${kindOf(item)}`);
    } else if (kind === "dictionary") add("dictionary entry", Reflect.ownKeys(object as object).length);
  }
  return counts;
}

/** Earlier counts, which the caller still holds. */
const ownResults = new WeakSet<object>();

/** A connection of `fetch` keeps a `null` for each finished request, until there are 256 or the connection has been idle for seconds. */
function fetchQueueOf(client: object): unknown {
  const key = Object.getOwnPropertySymbols(client).find(({ description }) => description === "queue");
  return key && Object.getOwnPropertyDescriptor(client, key)?.value;
}

/** Calls no getter of the object. */
function describe(object: object): string {
  if (types.isProxy(object)) return "Proxy";
  const own = (of: object | null, key: string) => of && Object.getOwnPropertyDescriptor(of, key)?.value;
  if (typeof object === "function")
    return `function ${own(object, "name") || Function.prototype.toString.call(object).slice(0, 60)}`;
  const prototype = Object.getPrototypeOf(object);
  if (prototype !== Object.prototype)
    return (
      own(own(prototype, "constructor") ?? null, "name") ||
      (types.isGeneratorObject(object) ? "Generator" : "unnamed")
    );
  const keys = Object.keys(object);
  return keys.length > fieldsMax ? "dictionary" : `{${keys.slice(0, 6)}}`;
}

/** Asks this thread's inspector, which collects garbage first and opens no port. */
async function liveObjects(): Promise<readonly object[]> {
  const session = new Session();
  session.connect();
  try {
    const { result } = await session.post("Runtime.evaluate", { expression: "Object.prototype" });
    const query: Runtime.QueryObjectsParameterType = { prototypeObjectId: result.objectId! };
    const { objects } = await session.post("Runtime.queryObjects", query);
    await session.post("Runtime.callFunctionOn", {
      objectId: objects.objectId!,
      functionDeclaration: "function () { globalThis.coterieLiveObjects = this; }",
    });
    return Reflect.get(globalThis, "coterieLiveObjects");
  } finally {
    Reflect.deleteProperty(globalThis, "coterieLiveObjects");
    session.disconnect();
  }
}
