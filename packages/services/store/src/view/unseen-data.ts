// A schema may hide stored data from an update: it strips the fields that it does not know, or replaces a value with a fallback.
// Another release of the program may still need that data.
import { isDeepStrictEqual } from "node:util";

type Fields = Record<string, unknown>;

/** A stored value that the result of an update lacks, although the update has not changed it. */
interface Unseen {
  readonly path: readonly string[];
  readonly stored: unknown;
}

const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const fieldOf = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined;

/** A copy of a schema's output in the form of JSON. Null stands for a part that has no such form. */
export function asJson(output: unknown): unknown {
  const replace = (_: string, value: unknown): unknown =>
    typeof value === "bigint" ? String(value) : value instanceof Map || value instanceof Set ? null : value;
  try {
    return JSON.parse(JSON.stringify(output, replace));
  } catch {
    return null;
  }
}

/** The path of a stored field that the schema has stripped, if there is one. */
function strippedIn(stored: unknown, seen: unknown): string[] | undefined {
  const areLists = Array.isArray(stored) && Array.isArray(seen);
  if (!areLists && !(isFields(stored) && isFields(seen))) return undefined;
  for (const [name, value] of Object.entries(stored as Fields)) {
    if (!Object.hasOwn(seen as Fields, name) && value !== null) return [name];
    const rest = strippedIn(value, fieldOf(seen as Fields, name));
    if (rest) return [name, ...rest];
  }
  return undefined;
}

/** The values of one update as JSON: in the store, as the update has seen them, and as it has returned them. */
export interface Update {
  readonly stored: unknown;
  readonly seen: unknown;
  readonly changed: unknown;
}

/** Calls `refuse` with the path of a stripped field in a changed array, whose elements cannot be matched with the stored ones. */
export function* unseenIn(
  { stored, seen, changed }: Update,
  refuse: (path: readonly string[]) => never,
  path: readonly string[] = [],
): Iterable<Unseen> {
  if (isDeepStrictEqual(stored, seen)) return;
  if (isFields(stored) && isFields(seen) && isFields(changed)) {
    for (const [name, value] of Object.entries(stored)) {
      const field = { stored: value, seen: fieldOf(seen, name), changed: fieldOf(changed, name) };
      yield* unseenIn(field, refuse, [...path, name]);
    }
  } else if (isDeepStrictEqual(seen, changed)) yield { path, stored };
  else if (Array.isArray(stored) && Array.isArray(seen) && Array.isArray(changed) && changed.length > 0) {
    const stripped = strippedIn(stored, seen);
    if (isDeepStrictEqual(seen, changed.slice(0, seen.length)))
      yield { path, stored: [...stored, ...changed.slice(seen.length)] };
    else if (stripped) refuse([...path, ...stripped]);
  }
}

function withOne(value: unknown, { path: [name, ...path], stored }: Unseen): unknown {
  if (name === undefined) return stored;
  const fields = value as Fields;
  return { ...fields, [name]: withOne(fieldOf(fields, name), { path, stored }) };
}

/**
 * Puts the unseen data back into a changed value. Leaves out a part that changes what the schema reads: the schema then knows
 * that part, such as the former name of a field.
 */
export async function withUnseen(
  changed: unknown,
  unseen: readonly Unseen[],
  read: (value: unknown) => unknown,
): Promise<unknown> {
  const whole = unseen.reduce(withOne, changed);
  const wanted = await read(changed);
  const readsAlike = async (value: unknown): Promise<boolean> => {
    try {
      return isDeepStrictEqual(await read(value), wanted);
    } catch {
      return false;
    }
  };
  // A schema whose output varies, such as one with a random default, allows no comparison.
  if ((await readsAlike(whole)) || !(await readsAlike(changed))) return whole;
  let kept = changed;
  for (const part of unseen) if (await readsAlike(withOne(kept, part))) kept = withOne(kept, part);
  return kept;
}
