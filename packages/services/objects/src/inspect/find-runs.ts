// Unlike `searchRuns`, these scans need no definitions, look into inputs and errors, and stop after a bounded amount of work.
import { OptionError } from "@coterie/host";
import { timeMax } from "../core/limits.ts";
import { ObjectVersionError } from "../errors.ts";
import { idAt, listOf, placeOf, statuses } from "../workflows/run-index.ts";
import type { RunState } from "../workflows/state.ts";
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
const batchMax = 256;

/** An entry of the index. Positions order the entries of all workflows, the newest run first. */
interface Hit extends ObjectAddress {
  readonly position: Buffer;
}

/** The entries of one workflow with one status. */
interface Source extends TypeAddress {
  readonly list: string;
  hits: Hit[];
  /** Where the next batch begins; undefined after the last one. */
  from: string | undefined;
  batch: number;
}

const clamp = (time: number): number => Math.min(timeMax, Math.max(0, Math.ceil(time)));

async function* hitsOf(
  reading: Reading,
  types: readonly TypeAddress[],
  query: RunsQuery,
): AsyncGenerator<Hit> {
  const { since = 0, until = timeMax, tag = "", after = "" } = query;
  const last = Buffer.from(after, "base64url");
  const [lastPlace = ""] = last.toString().split("\0");
  if (after !== "" && !/^\d{16}/.test(lastPlace))
    throw new OptionError("This page does not exist. Open the first page of the list.");
  const [first, end] = [placeOf(clamp(until) - 1, ""), placeOf(clamp(since) - 1, "")];
  const from = [first, lastPlace].sort()[1]!;
  const sources = types.flatMap(({ prefix, type }) =>
    (query.statuses ?? statuses).map((status): Source => {
      return { prefix, type, list: listOf(prefix, type, status, tag), hits: [], from, batch: 8 };
    }),
  );
  const fill = async (source: Source): Promise<void> => {
    const { prefix, type, list } = source;
    const { entries, hasMore } = await reading.range(
      { from: list + source.from, to: list + end },
      source.batch,
    );
    const places = entries.map(({ key }) => key.slice(list.length));
    source.hits = places.reverse().map((place) => {
      return { prefix, type, name: idAt(place), position: Buffer.from(`${place}\0${type}\0${prefix}`) };
    });
    source.from = hasMore ? `${places[0]}\0` : undefined;
    source.batch = Math.min(batchMax, source.batch * 4);
  };
  // A run whose status changes during the scan may be in two lists.
  for (let previous: Buffer = last, open = from < end ? sources : []; ; ) {
    for (const source of open) if (source.hits.length === 0 && source.from !== undefined) await fill(source);
    open = open.filter(({ hits }) => hits.length > 0);
    if (open.length === 0) return;
    const next = open.reduce((a, b) =>
      b.hits.at(-1)!.position.compare(a.hits.at(-1)!.position) < 0 ? b : a,
    );
    const hit = next.hits.pop()!;
    if (hit.position.compare(previous) <= 0) continue;
    previous = hit.position;
    yield hit;
  }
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

async function contains(reading: Reading, hit: Hit, run: RunState, search: string): Promise<boolean> {
  const wanted = search.toLowerCase();
  const errors = [run.error, ...run.open.map(({ error }) => error)].flatMap((one) =>
    one ? chainOf(one) : [],
  );
  const texts = [hit.name, ...(run.tags ?? []), ...errors.map(({ name, message }) => `${name}: ${message}`)];
  if (texts.some((text) => text.toLowerCase().includes(wanted))) return true;
  const stored = (await reading.get(keysAt(hit).entry("i", run.inputItem)))?.value ?? "";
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
    const next = isAtEnd ? undefined : last!.position.toString("base64url");
    return { next, scanned, reachedAt, unreadable, unindexed };
  };
  for await (const hit of hitsOf(reading, types, query)) {
    if (scanned >= scannedMax || (scanned >= scannedMin && reading.clock.now() > endAt)) return result(false);
    const found = await reading.run(hit).catch((error: unknown) => {
      if (!(error instanceof ObjectVersionError)) throw error;
      unreadable++;
    });
    const run = found?.run;
    if (run && hit.position.toString().startsWith(`${placeOf(run.startedAt, hit.name)}\0`)) {
      const isWanted =
        passes(hit, run, query) && (!query.search || (await contains(reading, hit, run, query.search)));
      if (isWanted && !take(hit, run) && last) return result(false);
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
