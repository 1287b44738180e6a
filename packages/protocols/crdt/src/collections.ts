export function getOrCreate<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => V,
): V {
  let value = map.get(key);
  if (value === undefined) {
    value = create();
    map.set(key, value);
  }
  return value;
}

/**
 * The first index in `[from, to)` for which `isReached` returns true; `to` if there is none. `isReached` must also return true
 * for all later indexes. O(log n).
 */
export function firstIndex(from: number, to: number, isReached: (index: number) => boolean): number {
  let low = from;
  let high = to;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isReached(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The index of the first number that is at least `value`. O(log n). */
export function firstAtLeast(sorted: ArrayLike<number>, value: number): number {
  // Does not use firstIndex, because calling a function for each step would be too slow for hundreds of thousands of dots.
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! >= value) high = middle;
    else low = middle + 1;
  }
  return low;
}
