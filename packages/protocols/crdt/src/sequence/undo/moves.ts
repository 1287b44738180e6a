import { getOrCreate } from "../../collections.ts";

/** A list element or a record key that a step has added or removed. */
export interface Movable {
  readonly value: unknown;
  readonly name?: string;
  /** What the step has added or removed inside it. */
  readonly below?: readonly this[];
}

/** A field's value does not identify an item if more removed items than this have it. */
const NAMESAKES_MAX = 16;

/**
 * Returns the removed original of each added copy. Programs move an item by removing it and adding a copy, often with an edit,
 * so a copy has the same key, the same value, or at least half of the same fields.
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
    for (const keyOf of [(one: T) => one.name, (one: T) => textOf(one.value)]) {
      const index = new Map<string | undefined, T[]>();
      for (const one of free(originals).reverse()) getOrCreate(index, keyOf(one), () => []).push(one);
      index.delete(undefined);
      for (const copy of free(copies)) pair(copy, index.get(keyOf(copy))?.pop());
    }
    for (const [copy, original] of editedCopies(free(copies), free(originals))) pair(copy, original);
  };
  match(added, removed);
  // An item may also move into a new item, or out of a removed one.
  for (let level = inside(added); level.length > 0; level = inside(level)) match(level, removed);
  for (let level = inside(removed); level.length > 0; level = inside(level)) match(added, level);
  return moves;
}

/** The pairs that agree in at least half of their fields, best first. */
function editedCopies<T extends Movable>(copies: T[], originals: T[]): [T, T, number][] {
  const index = new Map<string, [T, string[]][]>();
  for (const one of originals) {
    const row: [T, string[]] = [one, fieldsOf(one.value)];
    for (const field of row[1]) getOrCreate(index, field, () => []).push(row);
  }
  const pairs: [T, T, number][] = [];
  for (const copy of copies) {
    const own = new Set(fieldsOf(copy.value));
    const rows = [...own].map((field) => index.get(field) ?? []);
    for (const [original, fields] of new Set(rows.filter(({ length }) => length <= NAMESAKES_MAX).flat())) {
      const share = fields.filter((field) => own.has(field)).length / Math.max(own.size, fields.length);
      if (share >= 0.5) pairs.push([copy, original, share]);
    }
  }
  return pairs.sort((a, b) => b[2] - a[2]);
}

/** The fields of an object that are not empty, each with its value. */
function fieldsOf(value: unknown): string[] {
  if (typeof value !== "object" || value === null || Symbol.iterator in value) return [];
  return Object.entries(value).flatMap(([name, field]) => {
    const text = field && textOf(field);
    return text && text !== "[]" && text !== "{}" ? [`${name}:${text}`] : [];
  });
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
      return inner;
    });
    return isOpaque ? undefined : text;
  } catch {
    return undefined;
  }
}
