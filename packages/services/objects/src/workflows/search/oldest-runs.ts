// Reads the index of runs from its end. The store reads only forwards, so the last page of a list takes a search.
import type { Wait } from "@coterie/ports";
import type { Objects } from "../../definition.ts";
import type { RunStatus } from "../types.ts";
import { idAt, listOf, placeOf, startAt } from "./run-index.ts";

export interface IndexedRun {
  readonly type: string;
  readonly id: string;
  readonly startedAt: number;
  /** The key of the entry. */
  readonly key: string;
}

type Stored = Pick<Objects, "store" | "prefix">;

const pageSize = 200;

/** The runs of these types and statuses, in the order of their starts. Throws the store's errors. */
export async function* oldestRuns(
  stored: Stored,
  types: readonly string[],
  statuses: readonly RunStatus[],
  wait: Wait,
): AsyncGenerator<IndexedRun> {
  const lists = types.flatMap((type) =>
    statuses.map((status) => backwards(stored, type, listOf(stored.prefix, type, status, ""), wait)),
  );
  const heads = await Promise.all(lists.map(async (list) => (await list.next()).value));
  for (;;) {
    const starts = heads.map((head) => head?.startedAt ?? Number.POSITIVE_INFINITY);
    const oldest = starts.indexOf(Math.min(...starts));
    if (heads[oldest] === undefined) return;
    yield heads[oldest];
    heads[oldest] = (await lists[oldest]!.next()).value;
  }
}

async function* backwards(
  stored: Stored,
  type: string,
  list: string,
  wait: Wait,
): AsyncGenerator<IndexedRun, undefined> {
  // Each place begins with a digit.
  for (let to = ":"; ;) {
    const places = await lastPage(stored, list, to, wait);
    if (places.length === 0) return;
    to = places[0]!;
    for (const place of places.reverse())
      yield { type, id: idAt(place), startedAt: startAt(place), key: list + place };
  }
}

/** The last places before `to`. The search skips more time after each full page, and less after each empty one. */
async function lastPage({ store }: Stored, list: string, to: string, wait: Wait): Promise<string[]> {
  for (let [known, skipMs] = ["", 0]; ;) {
    const from = skipMs === 0 ? known : placeOf(Math.max(0, startAt(known) - skipMs), "");
    const page =
      from >= known && from < to
        ? await store.range({ from: list + from, to: list + to }, { ...wait, limit: pageSize })
        : undefined;
    const places = page?.entries.map(({ key }) => key.slice(list.length)) ?? [];
    if (page?.rest) {
      known = places.at(-1)!;
      skipMs = Math.max(2 * skipMs, startAt(places[0]!) - startAt(known));
    } else if (places.length > 0 || skipMs === 0) return places;
    else skipMs = Math.floor(skipMs / 4);
  }
}
