import type { Runtime, Session } from "node:inspector";
import { types } from "node:util";

/**
 * Counts the entries of all maps, sets and arrays that an object reaches through its fields, including private fields. Each
 * count is named after a class and its field, such as `Inbox.#held`. Empty collections are omitted.
 *
 * The search does not enter functions, weak collections, or the objects in `except`.
 */
export function collectionSizes(root: object, except: readonly unknown[] = []): Record<string, number> {
  const sizes: Record<string, number> = {};
  for (const [name, value] of reachedValues(root, except))
    if (isCollection(value)) for (const _ of value.values()) sizes[name] = (sizes[name] ?? 0) + 1;
  return sizes;
}

export function isCollection(value: unknown): value is Map<unknown, unknown> | Set<unknown> | unknown[] {
  return value instanceof Map || value instanceof Set || Array.isArray(value);
}

/** The objects and numbers that an object reaches, each with the name of its field, and after the object that has this field. */
export function* reachedValues(
  root: object,
  except: readonly unknown[],
): Generator<[name: string, value: object | number]> {
  using fields = new PrivateFields();
  const seen = new Set(except);
  const found: [name: string, value: unknown][] = [["root", root]];
  for (const [name, value] of found) {
    if (typeof value === "number") yield [name, value];
    if (typeof value !== "object" || value === null || ArrayBuffer.isView(value) || seen.has(value)) continue;
    // The inspector would end an iterator that has reached the current end of its set or map.
    if (types.isSetIterator(value) || types.isMapIterator(value)) continue;
    seen.add(value);
    yield [name, value];
    if (isCollection(value)) {
      for (const item of value.values()) found.push([`${name}[]`, item]);
      continue;
    }
    const isPlain = (value.constructor ?? Object) === Object;
    const owner = isPlain ? name : value.constructor.name;
    for (const [key, field] of Object.entries(Object.getOwnPropertyDescriptors(value)))
      found.push([`${owner}.${key}`, field.value]);
    if (!isPlain) for (const [key, field] of fields.of(value)) found.push([`${owner}.${key}`, field]);
  }
}

/** The variables of the factory function that has made this method. */
export function variablesOf(method: object): object {
  using fields = new PrivateFields();
  return fields.scopeOf(method);
}

const slotName = "coterie.collectionSizes";
const slot = `globalThis[Symbol.for("${slotName}")].value`;

/** Reads private fields through this thread's inspector, which responds synchronously and opens no port. */
class PrivateFields implements Disposable {
  readonly #session: Session = new (process.getBuiltinModule("node:inspector").Session)();
  /** Passes objects to the inspector and back. */
  readonly #slot: { value?: unknown } = {};

  constructor() {
    this.#session.connect();
    Reflect.set(globalThis, Symbol.for(slotName), this.#slot);
  }

  /** The private fields that contain objects or numbers. */
  of(value: object): [name: string, value: unknown][] {
    const objectId = this.#idOf(value);
    const { privateProperties = [] } = this.#post<{
      privateProperties?: { name: string; value?: Runtime.RemoteObject }[];
    }>("getProperties", { objectId, ownProperties: true });
    const fields = privateProperties.filter(({ value }) => value?.type === "object" && value.objectId);
    const numbers = privateProperties
      .filter(({ value }) => value?.type === "number")
      .map(({ name, value }): [string, unknown] => [name, Number(value!.description)]);
    if (fields.length === 0) return numbers;
    this.#post("callFunctionOn", {
      objectId,
      functionDeclaration: `(...values) => { ${slot} = values; }`,
      arguments: fields.map(({ value }) => ({ objectId: value!.objectId })),
    });
    return numbers.concat(fields.map(({ name }, i) => [name, (this.#slot.value as unknown[])[i]]));
  }

  scopeOf(method: object): object {
    const { internalProperties } = this.#post<Runtime.GetPropertiesReturnType>("getProperties", {
      objectId: this.#idOf(method),
      ownProperties: true,
    });
    this.#post("callFunctionOn", {
      objectId: internalProperties!.find(({ name }) => name === "[[Scopes]]")!.value!.objectId,
      functionDeclaration: `function () { ${slot} = this[0].object; }`,
    });
    return this.#slot.value as object;
  }

  #idOf(value: object): string | undefined {
    this.#slot.value = value;
    return this.#post<Runtime.EvaluateReturnType>("evaluate", { expression: slot }).result.objectId;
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
