// Finds the counts of an object by itself, so that a test can demand that all of them return to their start.
import { isCollection, reachedValues } from "../../../../testing/simulation/src/collection-sizes.ts";

export { variablesOf } from "../../../../testing/simulation/src/collection-sizes.ts";

const counted = new Map();

/** The fields that a class adds to or subtracts from. One of the two is enough, because a bug may be that the other is missing. */
function countedFields(type) {
  if (!counted.has(type)) {
    const changes = String(type).matchAll(/this\.(#?\w+)\s*(?:[-+]=|\+\+|--)|(?:\+\+|--)this\.(#?\w+)/g);
    counted.set(type, new Set(Array.from(changes, ([, after, before]) => `${type.name}.${after ?? before}`)));
  }
  return counted.get(type);
}

/**
 * Returns the counts and the sizes of the collections that `root` reaches, unless they are 0, by names such as `Backlog.#slots`.
 * `lasting` lists the fields or whole classes that need not return, such as sequence numbers and totals, with spaces between.
 * The search enters neither `except` nor functions. For the result of a factory function, pass `variablesOf` one of its methods.
 */
export function countsOf(root, lasting = "", except = []) {
  const [counts, fields] = [{}, new Set()];
  const ignored = new Set(["root", ...lasting.split(/\s+/)]);
  for (const [name, value] of reachedValues(root, except)) {
    let count = 0;
    if (typeof value === "number") count = fields.has(name) ? value : 0;
    else if (isCollection(value)) count = value.size ?? value.length;
    else for (const field of countedFields(value.constructor)) fields.add(field);
    if (count !== 0 && !ignored.has(name) && !ignored.has(name.split(".")[0]))
      counts[name] = (counts[name] ?? 0) + count;
  }
  return counts;
}
