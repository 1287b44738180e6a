// A step that streams tokens makes ten small broadcasts a second. So a run keeps broadcasts by their size, as a job does.
import { byteLength } from "../values/json.ts";

/** The number of a broadcast, and the size of the broadcasts from there to the next page. */
export type StreamPage = readonly [first: number, bytes: number];

const streamBytesKept = 2_097_152;
const pageBytes = streamBytesKept / 8;

/** Adds broadcasts, of which the first has the number `next`. Drops the pages that lie before the last 2 MiB. */
export function addToPages(
  before: readonly StreamPage[],
  next: number,
  broadcasts: readonly string[],
): StreamPage[] {
  const pages = [...before];
  const [first, bytes] = (pages.at(-1)?.[1] ?? pageBytes) < pageBytes ? pages.pop()! : [next, 0];
  pages.push([first, broadcasts.reduce((sum, text) => sum + byteLength(text), bytes)]);
  while (pages.slice(1).reduce((sum, page) => sum + page[1], 0) >= streamBytesKept) pages.shift();
  return pages;
}
