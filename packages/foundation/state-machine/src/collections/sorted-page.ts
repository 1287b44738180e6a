/**
 * Selects one page of sorted keys from a collection that is not sorted: the `limit` lowest keys that `isWanted` accepts. Takes
 * one pass, and sorts only a few pages. `next` is the last key of the page if there are more keys.
 */
export function sortedPage<Key extends string | number>(
  all: Iterable<Key>,
  limit: number,
  isWanted: (key: Key) => boolean,
): { readonly keys: Key[]; readonly next: Key | undefined } {
  const keys: Key[] = [];
  /** This key and higher keys are not on the page. */
  let bound: Key | undefined;
  const trim = (): void => {
    keys.sort((a, b) => (a < b ? -1 : 1));
    bound = keys.splice(limit)[0] ?? bound;
  };
  for (const key of all)
    if ((bound === undefined || key < bound) && isWanted(key) && keys.push(key) > 2 * limit) trim();
  trim();
  return { keys, next: bound === undefined ? undefined : keys.at(-1) };
}
