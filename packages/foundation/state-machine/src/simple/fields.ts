/** The names of an object's fields, and of the fields of the plain objects in them. */
export type Fields = ReadonlyMap<string, Fields>;

export const noFields: Fields = /* @__PURE__ */ new Map();

type Plain = Record<string, unknown>;

export function isPlain(value: unknown): value is Plain {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** What lies deeper is data, so that the functions here can be recursive. */
const depthMax = 1_000;

/** The names are sorted. An object that occurs twice has its fields only in its first place. */
export function fieldsOf(value: unknown, seen: Set<unknown> = new Set(), depth = 0): Fields {
  if (!isPlain(value) || depth > depthMax || seen.has(value)) return noFields;
  seen.add(value);
  return new Map(
    Object.keys(value)
      .sort()
      .map((name) => [name, fieldsOf(value[name], seen, depth + 1)]),
  );
}

export function unionOf(one: Fields = noFields, other: Fields = noFields): Fields {
  if (one.size === 0 || other.size === 0) return one.size === 0 ? other : one;
  const names = [...new Set([...one.keys(), ...other.keys()])].sort();
  return new Map(names.map((name) => [name, unionOf(one.get(name), other.get(name))]));
}

/** The fields of `known` that `own` lacks are the leaves of the result. */
export function foreignFields(known: Fields, own: Fields): Fields {
  const foreign = new Map<string, Fields>();
  for (const [name, inner] of known) {
    const below = own.has(name) ? foreignFields(inner, own.get(name)!) : undefined;
    if (below?.size !== 0) foreign.set(name, below ?? noFields);
  }
  return foreign;
}

/**
 * Gives the state the `own` fields of `initial` that are not `known`, and returns their paths. If a known field is missing, a
 * command has deleted it.
 */
export function addNewFields(
  state: unknown,
  initial: unknown,
  own: Fields,
  known: Fields = noFields,
): string[] {
  if (own.size === 0 || !isPlain(state) || !isPlain(initial)) return [];
  const paths: string[] = [];
  /** The new fields that follow each existing field. */
  const after = new Map<string | undefined, string[]>();
  let previous: string | undefined;
  for (const name of Object.keys(initial))
    if (Object.hasOwn(state, name)) {
      for (const path of addNewFields(state[name], initial[name], own.get(name)!, known.get(name)))
        paths.push(`${name}.${path}`);
      previous = name;
    } else if (known.has(name)) continue;
    else if (after.has(previous)) after.get(previous)!.push(name);
    else after.set(previous, [name]);
  if (after.size === 0) return paths;
  // Commands can see the order of keys, so it must not depend on when a member has added the field.
  for (const name of [undefined, ...Object.keys(state)]) {
    if (name !== undefined) append(state, name, state[name]);
    for (const added of after.get(name) ?? []) append(state, added, initial[added]);
  }
  return [...[...after.values()].flat(), ...paths];
}

function append(object: Plain, name: string, value: unknown): void {
  delete object[name];
  Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
}

/** The paths of the `own` fields that the state lacks. */
export function missingFields(state: unknown, own: Fields): string[] {
  if (!isPlain(state)) return [];
  return [...own].flatMap(([name, inner]) =>
    Object.hasOwn(state, name) ? missingFields(state[name], inner).map((path) => `${name}.${path}`) : [name],
  );
}
