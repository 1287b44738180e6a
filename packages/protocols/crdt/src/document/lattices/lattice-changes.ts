import type { Entry } from "../entries/entry.ts";
import { partAt } from "../entries/key-lookup.ts";
import type { AnyChange } from "../schema/schema.ts";
import { type AnyLattices, opened } from "./lattices.ts";

/** The current value of a lattice, as a change. */
export function latticeChange(entry: Entry): AnyChange {
  const { above, name, path, shape } = entry;
  if (name === 0) return { path: path.slice(0, -2), kind: "record", key: above!.name } as AnyChange;
  return {
    path,
    kind: shape.schema.kind,
    // Computed on demand, because it is expensive for a large set.
    get value() {
      return currentValue(entry.current());
    },
  } as AnyChange;
}

function currentValue(entry: Entry): unknown {
  return entry.shape.leaf!.value(opened(entry));
}

/** The lattices whose values differ between two versions of a document. */
export function latticeChanges(was: AnyLattices, is: AnyLattices): AnyChange[] {
  const keys = new Set([was, is].flatMap((lattices) => lattices.entries().map(({ key }) => key)));
  return [...keys].sort().flatMap((key) => {
    const [before, after] = [partAt(was.top, key), partAt(is.top, key)];
    return after.isHidden || isSameValue(currentValue(before), currentValue(after))
      ? []
      : [latticeChange(after)];
  });
}

/** Compares plain data by content. Other objects, decoded by a custom codec, always count as different. */
function isSameValue(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (!isPlain(a) || !isPlain(b) || Array.isArray(a) !== Array.isArray(b)) return false;
  const [mine, theirs] = [Object.entries(a), Object.entries(b)];
  return (
    mine.length === theirs.length &&
    mine.every(([name, value], at) => theirs[at]![0] === name && isSameValue(value, theirs[at]![1]))
  );
}

function isPlain(value: unknown): value is object {
  if (value === null || typeof value !== "object") return false;
  // A plain object of another realm has another `Object.prototype`.
  const prototype = Object.getPrototypeOf(value);
  return Array.isArray(value) || (prototype !== null && Object.getPrototypeOf(prototype) === null);
}
