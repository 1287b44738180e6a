import { getOrCreate } from "../../collections.ts";

/** A list element or a record key that a step has added or removed. */
export interface Movable {
  readonly value: unknown;
  /** The whole path of a record key. */
  readonly path?: string;
  /** What the step has added or removed inside it. */
  readonly below?: readonly this[];
}

/**
 * Returns the removed original of each added copy. A copy has the same path, value or `id`. Similarity is not enough, because
 * undo may leave the original removed.
 */
export function findMoves<T extends Movable>(
  added: readonly T[],
  removed: readonly T[],
  moves: Map<T, T> = new Map(),
): Map<T, T> {
  if (added.length === 0 || removed.length === 0) return moves;
  const paired = new Set<T>();
  const free = (all: readonly T[]): T[] => all.filter((one) => !paired.has(one));
  const inside = (all: readonly T[]): T[] => free(all).flatMap(({ below = [] }) => below);
  const pair = (copy: T, original: T | undefined): void => {
    if (original === undefined || paired.has(copy) || paired.has(original)) return;
    paired.add(copy).add(original);
    findMoves(copy.below ?? [], original.below ?? [], moves.set(copy, original));
  };
  const match = (copies: readonly T[], originals: readonly T[]): void => {
    for (const keyOf of [(one: T) => one.path, (one: T) => textOf(one.value), identityOf]) {
      const index = new Map<string | undefined, T[]>();
      for (const one of free(originals).reverse()) getOrCreate(index, keyOf(one), () => []).push(one);
      index.delete(undefined);
      for (const copy of free(copies)) pair(copy, index.get(keyOf(copy))?.pop());
    }
  };
  match(added, removed);
  // An item may also move into a new item, or out of a removed one.
  for (let level = inside(added); level.length > 0; level = inside(level)) match(level, removed);
  for (let level = inside(removed); level.length > 0; level = inside(level)) match(added, level);
  return moves;
}

/** The `id` of an object with the names of its fields, because items of different types may have the same id. */
function identityOf({ value }: Movable): string | undefined {
  const id = (value as { id?: unknown } | null | undefined)?.id;
  return id ? textOf([id, Object.keys(value as object).sort()]) : undefined;
}

/** A text that equal values share; undefined if the value cannot be compared, as with a cycle or private fields. */
export function textOf(value: unknown): string | undefined {
  let isOpaque = false;
  try {
    const text = JSON.stringify(value, (_, inner) => {
      if (typeof inner === "bigint") return `${inner}n`;
      if (typeof inner !== "object" || inner === null || Array.isArray(inner)) return inner;
      if (Symbol.iterator in inner) return [...inner];
      isOpaque ||= inner.constructor !== Object && Object.keys(inner).length === 0;
      return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
    });
    return isOpaque ? undefined : text;
  } catch {
    return undefined;
  }
}
