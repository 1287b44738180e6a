import { OptionError, type OptionErrorClass } from "./errors.ts";
import { emitWarning } from "./warnings.ts";

/**
 * Throws for an option that the call does not have, and suggests the name that was probably meant. An option whose value is
 * `undefined` counts as omitted. `known` is a list of names, or a table with the names as keys. `hints` replaces the suggestion
 * for names whose most similar option would mislead.
 */
export function refuseUnknown(
  call: string,
  options: object | undefined,
  known: readonly string[] | object,
  ErrorClass: OptionErrorClass = OptionError,
  hints?: ReadonlyMap<string, string>,
): void {
  if (typeof options !== "object" || options === null) return;
  if (options instanceof AbortSignal)
    throw new ErrorClass(`${call} takes { signal }, not the signal itself.`);
  const names = Array.isArray(known) ? (known as readonly string[]) : Object.keys(known);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || names.includes(name)) continue;
    const meant = nearest(name, names);
    const advice = meant === undefined ? `The options are ${names.join(", ")}.` : `Did you mean ${meant}?`;
    throw new ErrorClass(`${call} has no option ${JSON.stringify(name)}. ${hints?.get(name) ?? advice}`);
  }
}

/** Whether a value can be options. A function that is used as a callback gets an index or an event in their place. */
export function isPlainObject(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** The warnings emitted so far. A program may make the same call thousands of times. */
const emitted: Set<string> = new Set();
const emittedMax = 1_000;

/** Emits a `CoterieOptionWarning`, unless this process has already emitted the same text. */
export function warnOfSetting(text: string): void {
  if (emitted.has(text) || emitted.size >= emittedMax) return;
  emitted.add(text);
  emitWarning(text, "CoterieOptionWarning");
}

/** The known name that is most similar to the given one; `undefined` if none is similar. */
export function nearest(name: string, names: readonly string[]): string | undefined {
  let found: string | undefined;
  let least = 0.5;
  for (const candidate of names) {
    const distance = difference(name.toLowerCase(), candidate.toLowerCase());
    if (distance >= least) continue;
    least = distance;
    found = candidate;
  }
  return found;
}

/** From 0 for equal names to 1 for names with nothing in common. The result is halved if one name abbreviates the other. */
function difference(a: string, b: string): number {
  const [shorter, longer] = a.length < b.length ? [a, b] : [b, a];
  const relative = editDistance(a, b) / longer.length;
  return shorter.length >= 3 && (longer.includes(shorter) || abbreviates(shorter, longer))
    ? relative / 2
    : relative;
}

/** Whether `shorter` consists of letters of `longer` in the same order, starting with the first: `vnodes` of `virtualnodes`. */
function abbreviates(shorter: string, longer: string): boolean {
  if (shorter[0] !== longer[0]) return false;
  let at = 0;
  for (const letter of longer) if (letter === shorter[at]) at++;
  return at === shorter.length;
}

/** The Levenshtein distance, with memory for one row. */
export function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = row[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(replaced, row[j]! + 1, next[j - 1]! + 1));
    }
    row = next;
  }
  return row[b.length]!;
}
