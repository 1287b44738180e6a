/** Bounds the time for inputs in which each pass finds only a few unique items. */
const depthMax = 32;

/**
 * Returns pairs of indexes of equal items, in ascending order (patience diff): the common start and end match, and so does the
 * longest ascending series of items that occur once on each side. The ranges between them are aligned in the same way.
 * Ranges of equal length without unique items are compared item by item.
 */
export function align(old: readonly string[], next: readonly string[]): [old: number, next: number][] {
  const pairs: [number, number][] = [];
  const between = (start: number, end: number, newStart: number, newEnd: number, depth: number): void => {
    let [from, to, newFrom, newTo] = [start, end, newStart, newEnd];
    while (from < to && newFrom < newTo && old[from] === next[newFrom]) pairs.push([from++, newFrom++]);
    while (from < to && newFrom < newTo && old[to - 1] === next[newTo - 1]) [to, newTo] = [to - 1, newTo - 1];
    const places = uniqueIn(next, newFrom, newTo);
    const common = [...uniqueIn(old, from, to)].flatMap(([item, at]): [number, number][] =>
      places.has(item) && depth < depthMax ? [[at, places.get(item)!]] : [],
    );
    for (const [at, newAt] of longestAscending(common)) {
      between(from, at, newFrom, newAt, depth + 1);
      pairs.push([at, newAt]);
      [from, newFrom] = [at + 1, newAt + 1];
    }
    if (common.length > 0) between(from, to, newFrom, newTo, depth + 1);
    else if (to - from === newTo - newFrom)
      for (; from < to; from++, newFrom++) if (old[from] === next[newFrom]) pairs.push([from, newFrom]);
    while (to < end) pairs.push([to++, newTo++]);
  };
  between(0, old.length, 0, next.length, 0);
  return pairs;
}

/** Returns the items that occur once in a range, in order, with their indexes. */
function uniqueIn(items: readonly string[], from: number, to: number): Map<string, number> {
  const places = new Map<string, number>();
  for (let at = from; at < to; at++) places.set(items[at]!, places.has(items[at]!) ? -1 : at);
  for (const [item, at] of places) if (at < 0) places.delete(item);
  return places;
}

/** Returns the longest series of pairs whose second numbers ascend. */
function longestAscending(pairs: readonly [number, number][]): [number, number][] {
  const ends: number[] = [];
  const previous = pairs.map(([, value], index) => {
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (pairs[ends[middle]!]![1] < value) low = middle + 1;
      else high = middle;
    }
    ends[low] = index;
    return ends[low - 1];
  });
  const series: [number, number][] = [];
  for (let at = ends.at(-1); at !== undefined; at = previous[at]) series.push(pairs[at]!);
  return series.reverse();
}
