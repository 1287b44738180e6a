type Names = Readonly<Record<string, unknown>>;

/** Compares JSON values, regardless of the order of keys. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  const [names, others] = [keysOf(a), keysOf(b)];
  return (
    Array.isArray(a) === Array.isArray(b) &&
    names.length === others.length &&
    names.every((name) => isEqual((a as Names)[name], (b as Names)[name]))
  );
}

const keysOf = (value: object): string[] =>
  Object.keys(value).filter((name) => (value as Names)[name] !== undefined);
