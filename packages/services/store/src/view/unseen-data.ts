// A schema may hide stored data from an update: it strips the fields that it does not know, or replaces a value with a fallback.
// Another release of the program may still need that data.
import { isDeepStrictEqual } from "node:util";
import { InvalidInputError } from "@coterie/service-kit/internal";

type Fields = Record<string, unknown>;

type Path = readonly string[];

/** Returns the schema's output, or throws. */
type Read = (value: unknown) => unknown;

/** A stored value that the result of an update lacks, although the update has not changed it. */
interface Unseen {
  readonly path: Path;
  readonly stored: unknown;
  /** Tests the schema in place of `stored`. It is senseless where the output lacks data. */
  readonly probe?: unknown;
}

const senseless = [[null]];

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

/** The values of one update as JSON: in the store, as the update has seen them, and as it has returned them. */
export interface Update {
  readonly stored: unknown;
  readonly seen: unknown;
  readonly changed: unknown;
}

/** Adds the paths of the stored fields that the output lacks. Elements with the same fields count once. */
function addAbsent(stored: unknown, seen: unknown, path: Path, found: Map<string, Path>, shape = ""): void {
  const areLists = Array.isArray(stored) && Array.isArray(seen);
  if (!areLists && !(isFields(stored) && isFields(seen))) return;
  for (const [name, value] of Object.entries(stored as Fields)) {
    const inner = areLists ? `${shape}/` : `${shape}/${Object.keys(stored as Fields).length}:${name}`;
    if (Object.hasOwn(seen as Fields, name))
      addAbsent(value, fieldOf(seen as Fields, name), [...path, name], found, inner);
    else if (value !== null && !found.has(inner)) found.set(inner, [...path, name]);
  }
}

/** Adds to `lost` the absent fields in changed arrays, whose elements cannot be matched with the stored ones. */
function* unseenIn({ stored, seen, changed }: Update, lost: Map<string, Path>, path: Path): Iterable<Unseen> {
  if (isDeepStrictEqual(stored, seen)) return;
  if (isFields(stored) && isFields(seen) && isFields(changed)) {
    for (const [name, value] of Object.entries(stored)) {
      const field = { stored: value, seen: fieldOf(seen, name), changed: fieldOf(changed, name) };
      yield* unseenIn(field, lost, [...path, name]);
    }
  } else if (isDeepStrictEqual(seen, changed))
    yield { path, stored, probe: seen === undefined ? senseless : stored };
  else if (Array.isArray(stored) && Array.isArray(seen) && Array.isArray(changed) && changed.length > 0) {
    if (isDeepStrictEqual(seen, changed.slice(0, seen.length))) {
      const all = [...stored, ...changed.slice(seen.length)];
      yield { path, stored: all, probe: stored.length > seen.length ? [senseless, ...all] : all };
    } else addAbsent(stored, seen, path, lost, JSON.stringify(path));
  }
}

/** A copy of a value with these parts. */
function withParts(value: unknown, parts: readonly Unseen[]): unknown {
  const root = { value: structuredClone(value) };
  for (const { path, stored } of parts) {
    const names = ["value", ...path];
    const last = names.pop()!;
    const parent = names.reduce((fields, name) => fields[name] as Fields, root as Fields);
    // An assignment would not create a field named `__proto__`.
    Object.defineProperty(parent, last, { value: stored, enumerable: true, configurable: true });
  }
  return root.value;
}

/** Returns a test of whether the schema reads a value alike with some other parts. */
async function alikeTo(value: unknown, read: Read): Promise<(parts: readonly Unseen[]) => Promise<boolean>> {
  const wanted = await read(value);
  return async (parts) => {
    try {
      const output = await read(withParts(value, parts));
      // A schema whose output varies, such as one with the time as a default, can only accept or refuse.
      return isDeepStrictEqual(output, wanted) || !isDeepStrictEqual(await read(value), wanted);
    } catch {
      return false;
    }
  };
}

/** A transform may rename or hide a field that the schema knows. The schema then notices a senseless value in that field. */
const probeAt = (path: Path): Unseen => ({ path, stored: senseless });

const probesOf = (parts: readonly Unseen[]): Unseen[] =>
  parts.map(({ path, probe }) => ({ path, stored: probe }));

/** Leaves out the parts whose senseless probes the schema refuses by their paths. A search would read the whole value for each of them. */
async function withoutRefused(
  value: unknown,
  parts: readonly Unseen[],
  read: Read,
): Promise<readonly Unseen[]> {
  try {
    await read(withParts(value, probesOf(parts)));
    return parts;
  } catch (error) {
    const refused = new Set<string>();
    for (const { path } of error instanceof InvalidInputError ? error.issues : [])
      for (let end = 1; end <= path.length; end++)
        refused.add(JSON.stringify(path.slice(0, end).map(String)));
    return parts.filter(({ path, probe }) => probe !== senseless || !refused.has(JSON.stringify(path)));
  }
}

/**
 * Puts the unseen data back into a changed value. Leaves out each part that the schema knows, such as the former name of a field.
 * Calls `refuse` with the path of an unknown field in a changed array.
 */
export async function withUnseen(
  update: Update,
  read: Read,
  refuse: (path: Path) => never,
): Promise<unknown> {
  const { stored, changed } = update;
  const lost = new Map<string, Path>();
  const unseen = [...unseenIn(update, lost, [])];
  if (lost.size > 0) {
    const ignores = await alikeTo(stored, read);
    for (const path of lost.values()) if (await ignores([probeAt(path)])) refuse(path);
  }
  if (unseen.length === 0) return changed;
  const ignores = await alikeTo(changed, read);
  const kept: Unseen[] = [];
  const keep = async (parts: readonly Unseen[]): Promise<void> => {
    if ((await ignores(probesOf(parts))) && (await ignores([...kept, ...parts]))) {
      for (const part of parts) kept.push(part);
    } else if (parts.length > 1) {
      await keep(parts.slice(0, parts.length >> 1));
      await keep(parts.slice(parts.length >> 1));
    }
  };
  await keep(await withoutRefused(changed, unseen, read));
  return withParts(changed, kept);
}
