// Unlike `runs.search`, these scans need no definitions, look into inputs and errors, and stop after a bounded amount of work.
import { OptionError } from "@coterie/options";
import { timeMax } from "../core/limits.ts";
import { ObjectVersionError } from "../errors.ts";
import {
  cursorOf,
  type Hit,
  isCursor,
  listReader,
  type Source,
  walkIndex,
} from "../workflows/search/index-walk.ts";
import { idAt, placeOf, statuses } from "../workflows/search/run-index.ts";
import { inputItemOf, type RunState } from "../workflows/state.ts";
import { hasObjects } from "./list-types.ts";
import { keysAt, type Reading, runRow } from "./reading.ts";
import { chainOf, groupKeyOf } from "./texts.ts";
import type {
  ErrorsView,
  ObjectAddress,
  RunRow,
  RunsQuery,
  RunsScan,
  RunsView,
  TypeAddress,
} from "./views.ts";

/** A scan ends after this many runs. On a slow machine it ends after `scanMs`, but not before `scannedMin` runs. */
const scannedMax = 5_000;
const scannedMin = 200;
const scanMs = 100;

function hitsOf(
  reading: Reading,
  types: readonly TypeAddress[],
  query: RunsQuery,
): AsyncIterable<Hit<Source & TypeAddress>> {
  const { since = 0, until = timeMax, tag = "", after = "" } = query;
  if (after !== "" && !isCursor(after))
    throw new OptionError("This page does not exist. Open the first page of the list.");
  const sources = types.map(({ prefix, type }) => {
    const lists = { prefix, type, tag, statuses: query.statuses ?? statuses };
    const read = listReader(lists, (range, limit) => reading.range(range, limit));
    return { prefix, type, label: `${type}\0${prefix}`, read };
  });
  return walkIndex(sources, { since, until, after, firstBatch: 8 });
}

/** The index only proposes runs. */
function passes(address: ObjectAddress, run: RunState, query: RunsQuery): boolean {
  const { since = 0, until = timeMax, tag, error } = query;
  return (
    (query.statuses?.includes(run.status) ?? true) &&
    run.startedAt >= since &&
    run.startedAt < until &&
    (!tag || run.tags?.includes(tag) === true) &&
    (!error || (run.error !== undefined && groupKeyOf(address.prefix, address.type, run.error) === error))
  );
}

async function contains(
  reading: Reading,
  address: ObjectAddress,
  run: RunState,
  search: string,
): Promise<boolean> {
  const wanted = search.toLowerCase();
  const errors = [run.error, ...run.open.map(({ error }) => error)].flatMap((one) =>
    one ? chainOf(one) : [],
  );
  const texts = [
    address.name,
    ...(run.tags ?? []),
    ...errors.map(({ name, message }) => `${name}: ${message}`),
  ];
  if (texts.some((text) => text.toLowerCase().includes(wanted))) return true;
  const stored = (await reading.get(keysAt(address).entry("i", inputItemOf(run))))?.value ?? "";
  const input = stored.replace(/^\{"value":/, "").toLowerCase();
  // JSON escapes the quotes and backslashes in a string.
  return input.includes(wanted) || input.includes(JSON.stringify(wanted).slice(1, -1));
}

/** Passes the runs that match to `take`, until it refuses one or the work is used up. */
async function scan(
  reading: Reading,
  types: readonly TypeAddress[],
  query: RunsQuery,
  take: (address: ObjectAddress, run: RunState) => boolean,
): Promise<RunsScan> {
  const unindexed: string[] = [];
  for (const one of types)
    if (!(await reading.isIndexed(one)) && (await hasObjects(reading, one))) unindexed.push(one.type);
  const endAt = reading.clock.now() + scanMs;
  let [scanned, unreadable] = [0, 0];
  let [last, reachedAt]: [Hit?, number?] = [];
  const result = (isAtEnd: boolean): RunsScan => {
    const next = isAtEnd ? undefined : cursorOf(last!);
    return { next, scanned, reachedAt, unreadable, unindexed };
  };
  for await (const hit of hitsOf(reading, types, query)) {
    if (scanned >= scannedMax || (scanned >= scannedMin && reading.clock.now() > endAt)) return result(false);
    const address = { prefix: hit.source.prefix, type: hit.source.type, name: idAt(hit.place) };
    const found = await reading.run(address).catch((error: unknown) => {
      if (!(error instanceof ObjectVersionError)) throw error;
      unreadable++;
    });
    const run = found?.run;
    if (run && hit.place === placeOf(run.startedAt, address.name)) {
      const isWanted =
        passes(address, run, query) &&
        (!query.search || (await contains(reading, address, run, query.search)));
      if (isWanted && !take(address, run) && last) return result(false);
      reachedAt = run.startedAt;
    }
    last = hit;
    scanned++;
  }
  return result(true);
}

export async function findRuns(
  reading: Reading,
  types: readonly TypeAddress[],
  query: RunsQuery,
): Promise<RunsView> {
  const { search, after, limit } = query;
  const runs: RunRow[] = [];
  // A whole id is found however old its run is, and is first.
  for (const { prefix, type } of search && !after && !search.includes("\0") ? types : []) {
    const address = { prefix, type, name: search! };
    const found = await reading.run(address);
    if (found && passes(address, found.run, query)) runs.push(runRow(address, found.run));
  }
  const scanned = await scan(reading, types, query, (address, run) => {
    if (search && address.name === search) return true;
    return runs.length < limit && runs.push(runRow(address, run)) > 0;
  });
  return { ...scanned, runs };
}

export async function groupErrors(
  reading: Reading,
  types: readonly TypeAddress[],
  query: RunsQuery,
): Promise<ErrorsView> {
  const groups = new Map<string, { key: string; count: number; newest: RunRow }>();
  const failures = { ...query, statuses: query.statuses ?? (["blocked", "failed"] as const) };
  const scanned = await scan(reading, types, failures, (address, run) => {
    if (run.error === undefined) return true;
    const key = groupKeyOf(address.prefix, address.type, run.error);
    if (!groups.has(key) && groups.size >= query.limit) return false;
    if (!groups.has(key)) groups.set(key, { key, count: 0, newest: runRow(address, run) });
    groups.get(key)!.count++;
    return true;
  });
  return { ...scanned, groups: [...groups.values()].sort((a, b) => b.count - a.count) };
}
