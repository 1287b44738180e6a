// Walks through the index of runs, the newest run first. `searchRuns` and the console's searches use it.
import type { KeyRange } from "../../core/keys.ts";
import { timeMax } from "../../core/limits.ts";
import type { RunStatus } from "../types.ts";
import { listOf, placeOf, statuses } from "./run-index.ts";

/** The first places in a range, in order. With `hasMore`, there is at least one. */
export interface Places {
  readonly places: readonly string[];
  readonly hasMore: boolean;
}

/** The runs of one workflow. */
export interface Source {
  /** Orders the runs of different workflows that have the same place. */
  readonly label: string;
  readonly read: (range: KeyRange, limit: number) => Promise<Places>;
}

/** An entry of the index. It only proposes a run: the run's record decides. */
export interface Hit<Of extends Source = Source> {
  readonly source: Of;
  readonly place: string;
  /** Orders the entries of all sources. */
  readonly position: Buffer;
}

export interface Walk {
  readonly since: number;
  readonly until: number;
  /** The cursor of an earlier hit, or the empty string. */
  readonly after: string;
  /** How many entries the walk first reads from each source. */
  readonly firstBatch: number;
}

interface Lists {
  readonly prefix: string;
  readonly type: string;
  readonly statuses: readonly RunStatus[];
  readonly tag: string;
}

type ReadKeys = (
  range: KeyRange,
  limit: number,
) => Promise<{ readonly entries: readonly { readonly key: string }[]; readonly hasMore: boolean }>;

/** Later batches grow to this size. */
const batchMax = 256;

export const cursorOf = ({ position }: Hit): string => position.toString("base64url");
export const isCursor = (text: string): boolean =>
  /^\d{16}.*\0/s.test(Buffer.from(text, "base64url").toString());

/** The store orders keys by their bytes, which differs from the order of JavaScript's strings. */
export const comparePlaces = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

const positionOf = (place: string, { label }: Source): Buffer => Buffer.from(`${place}\0${label}`);
const placeBefore = (time: number): string =>
  placeOf(Math.min(timeMax, Math.max(0, Math.ceil(time))) - 1, "");

/** Each batch reads all lists in the order of a run's life, so a run that ends in the meantime is not missed. */
export function listReader(lists: Lists, readKeys: ReadKeys): Source["read"] {
  return async ({ from, to }, limit) => {
    const found = new Set<string>();
    /** The lists are joined only as far as all of them were read. */
    let end: string | undefined;
    for (const status of statuses.filter((one) => lists.statuses.includes(one))) {
      const list = listOf(lists.prefix, lists.type, status, lists.tag);
      const range = { from: list + from, to: list + (end === undefined ? to : `${end}\0`) };
      const { entries, hasMore } = await readKeys(range, limit);
      for (const { key } of entries) found.add(key.slice(list.length));
      if (hasMore) end = entries.at(-1)!.key.slice(list.length);
    }
    const places = [...found].sort(comparePlaces);
    if (end !== undefined) places.length = places.indexOf(end) + 1;
    return { places, hasMore: end !== undefined };
  };
}

async function* hitsOf<Of extends Source>(source: Of, walk: Walk): AsyncGenerator<Hit<Of>, undefined> {
  const last = Buffer.from(walk.after, "base64url");
  const [lastPlace = ""] = last.toString().split("\0");
  const next = positionOf(lastPlace, source).compare(last) > 0 ? lastPlace : `${lastPlace}\0`;
  const to = placeBefore(walk.since);
  let from = [placeBefore(walk.until), next].sort()[1]!;
  for (let batch = walk.firstBatch; from < to; batch = Math.max(batch, Math.min(batchMax, 4 * batch))) {
    const { places, hasMore } = await source.read({ from, to }, batch);
    for (const place of places) yield { source, place, position: positionOf(place, source) };
    from = hasMore ? `${places.at(-1)}\0` : to;
  }
}

/** Merges the sources. It reads a source's next batch only when the caller has taken the previous one. */
export async function* walkIndex<Of extends Source>(
  sources: readonly Of[],
  walk: Walk,
): AsyncGenerator<Hit<Of>, undefined> {
  const readers = sources.map((source) => hitsOf(source, walk));
  const heads = await Promise.all(readers.map(async (reader) => (await reader.next()).value));
  for (;;) {
    let first: Hit<Of> | undefined;
    for (const head of heads) if (head && (!first || head.position.compare(first.position) < 0)) first = head;
    if (first === undefined) return;
    yield first;
    const i = heads.indexOf(first);
    heads[i] = (await readers[i]!.next()).value;
  }
}
