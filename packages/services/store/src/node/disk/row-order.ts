/** At most about this many numbers are kept in memory. A larger file is read in several sweeps. */
const heldMax = 2 ** 21;
/** The numbers are sorted in this many parts, so that each part takes little time. */
const partCount = 4_096;

/** Sorts pages of row numbers below `end` into the order of the file. Yields an empty page for each page that it holds back. */
export function* inRowOrder(pages: Iterable<readonly number[]>, end: number): Iterable<Iterable<number>> {
  const parts = Array.from({ length: Math.min(partCount, end) }, (): number[] => []);
  function* sweep(): Iterable<Iterable<number>> {
    for (const part of parts) if (part.length > 0) yield Float64Array.from(part.splice(0)).sort();
  }
  let held = 0;
  for (const page of pages) {
    for (const number of page) parts[Math.floor((number / end) * parts.length)]!.push(number);
    held += page.length;
    yield [];
    if (held < heldMax) continue;
    yield* sweep();
    held = 0;
  }
  yield* sweep();
}
