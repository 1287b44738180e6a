import type { Runtime, Session } from "node:inspector";
import { types } from "node:util";

/**
 * Counts the entries of all maps, sets and arrays that an object reaches through its fields, including private fields. Each
 * count is named after a class and its field, such as `Inbox.#held`. Empty collections are omitted.
 *
 * The search does not enter functions, weak collections, or the objects in `except`.
 */
export function collectionSizes(root: object, except: readonly unknown[] = []): Record<string, number> {
  using fields = new PrivateFields();
  const sizes: Record<string, number> = {};
  const seen = new Set(except);
  const found: [name: string, value: unknown][] = [["root", root]];
  for (const [name, value] of found) {
    if (typeof value !== "object" || value === null || ArrayBuffer.isView(value) || seen.has(value)) continue;
    // The inspector would end an iterator that has reached the current end of its set or map.
    if (types.isSetIterator(value) || types.isMapIterator(value)) continue;
    seen.add(value);
    if (value instanceof Map || value instanceof Set || Array.isArray(value)) {
      for (const item of value.values()) {
        sizes[name] = (sizes[name] ?? 0) + 1;
        found.push([`${name}[]`, item]);
      }
      continue;
    }
    const isPlain = (value.constructor ?? Object) === Object;
    const owner = isPlain ? name : value.constructor.name;
    for (const [key, field] of Object.entries(Object.getOwnPropertyDescriptors(value)))
      found.push([`${owner}.${key}`, field.value]);
    if (!isPlain) for (const [key, field] of fields.of(value)) found.push([`${owner}.${key}`, field]);
  }
  return sizes;
}

const slotName = "coterie.collectionSizes";

/** Reads private fields through this thread's inspector, which responds synchronously and opens no port. */
class PrivateFields implements Disposable {
  readonly #session: Session = new (process.getBuiltinModule("node:inspector").Session)();
  /** Passes objects to the inspector and back. */
  readonly #slot: { value?: unknown } = {};

  constructor() {
    this.#session.connect();
    Reflect.set(globalThis, Symbol.for(slotName), this.#slot);
  }

  /** The private fields that contain objects. */
  of(value: object): [name: string, value: unknown][] {
    const slot = `globalThis[Symbol.for("${slotName}")].value`;
    this.#slot.value = value;
    const { objectId } = this.#post<Runtime.EvaluateReturnType>("evaluate", { expression: slot }).result;
    const { privateProperties = [] } = this.#post<{
      privateProperties?: { name: string; value?: Runtime.RemoteObject }[];
    }>("getProperties", { objectId, ownProperties: true });
    const fields = privateProperties.filter(({ value }) => value?.type === "object" && value.objectId);
    if (fields.length === 0) return [];
    this.#post("callFunctionOn", {
      objectId,
      functionDeclaration: `(...values) => { ${slot} = values; }`,
      arguments: fields.map(({ value }) => ({ objectId: value!.objectId })),
    });
    return fields.map(({ name }, i) => [name, (this.#slot.value as unknown[])[i]]);
  }

  #post<Result>(method: string, parameters: object): Result {
    let response: { error: Error | null; result: unknown } | undefined;
    this.#session.post(`Runtime.${method}`, parameters, (error, result) => {
      response = { error, result };
    });
    if (response!.error) throw response!.error;
    return response!.result as Result;
  }

  [Symbol.dispose](): void {
    Reflect.deleteProperty(globalThis, Symbol.for(slotName));
    this.#session.disconnect();
  }
}
