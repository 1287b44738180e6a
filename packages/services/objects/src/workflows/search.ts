import { chooseOptions, OptionError, type OptionTable, type Wait } from "@coterie/host";
import { pageMax, timeMax } from "../core/limits.ts";
import { hooksOf } from "../core/runtime.ts";
import type { Definitions, Objects } from "../definition.ts";
import { checkWait } from "../node/checks.ts";
import { tagsRule } from "./limits.ts";
import { summaryOf } from "./methods.ts";
import { idAt, listOf, placeOf, readMark, readRun, scanRuns, statuses } from "./run-index.ts";
import type { RunState } from "./state.ts";
import type { RunStatus, RunSummary } from "./types.ts";

export interface SearchRunsOptions<Type extends string = string> extends Wait {
  /** Default: all workflows that this process defines. */
  readonly type?: Type | undefined;
  /** Only runs with this status, or with one of these. */
  readonly status?: RunStatus | readonly RunStatus[] | undefined;
  /** Only runs with all of these tags. Put the rarest tag first. */
  readonly tags?: readonly string[] | undefined;
  /** Only runs that have started at this time or later. */
  readonly since?: number | Date | undefined;
  /** Only runs that have started before this time. */
  readonly until?: number | Date | undefined;
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  /** At most 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

export interface FoundRun<Type extends string = string> extends RunSummary {
  readonly type: Type;
}

export interface RunPage<Type extends string = string> {
  /** The run that has started last is first. */
  readonly runs: FoundRun<Type>[];
  /** Pass it as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
}

const isTime = (value: unknown): boolean =>
  (typeof value === "number" || Object.prototype.toString.call(value) === "[object Date]") &&
  !Number.isNaN(Number(value));
const time = [isTime, "be a Date or a number of milliseconds"] as const;

const searchTable: OptionTable<Omit<SearchRunsOptions, keyof Wait | "status">> = {
  type: { default: "" },
  tags: tagsRule,
  since: { default: 0, is: time },
  until: { default: timeMax, is: time },
  after: { default: "" },
  limit: { default: 100, min: 1, max: pageMax, whole: true },
};

/** How many runs a search reads at a time. */
const batchSize = 50;

/** Throws `OptionError`. */
export function statusesOf(given: SearchRunsOptions["status"]): readonly RunStatus[] {
  const list = [given === undefined ? statuses : given].flat();
  if (list.every((status) => statuses.includes(status)))
    return statuses.filter((status) => list.includes(status));
  throw new OptionError(
    `status must be one of ${statuses.join(", ")}, or a list of them, not ${String(given)}.`,
  );
}

/** An entry of the index. Positions order the entries of all types. */
interface Hit {
  readonly type: string;
  readonly place: string;
}

const positionOf = ({ place, type }: Hit): Buffer => Buffer.from(`${place}\0${type}`);
const compare = (a: Hit, b: Hit): number => Buffer.compare(positionOf(a), positionOf(b));

function hitOf(cursor: string): Hit {
  const [place = "", type] = Buffer.from(cursor, "base64url").toString().split("\0");
  if (type !== undefined && /^\d{16}/.test(place)) return { place, type };
  throw new OptionError("after must be the next of an earlier page of searchRuns.");
}

/** Finds runs by an index, the newest first. It needs no worker, and wakes no run. Throws `OptionError` and the store's errors. */
export async function searchRuns<
  Types extends Definitions,
  Type extends keyof Types & string = keyof Types & string,
>(objects: Objects<Types>, options: SearchRunsOptions<Type> = {}): Promise<RunPage<Type>> {
  checkWait("searchRuns", options, ["status", ...Object.keys(searchTable)]);
  const { signal, timeoutMs, status, ...given } = options;
  const { type, tags, since, until, after, limit } = chooseOptions<typeof given & {}>(
    "searchRuns",
    given,
    searchTable as never,
  );
  const { definitions } = objects;
  const types =
    given.type === undefined
      ? Object.keys(definitions).filter((type) => hooksOf(definitions[type]!))
      : [type];
  // This throws for a type that does not exist.
  for (const type of types) objects.get(type, "");
  if (Object.hasOwn(definitions, type) && !hooksOf(definitions[type]!))
    throw new OptionError(`The type ${type} is not a workflow.`);
  const clamp = (time: number | Date): number => Math.min(timeMax, Math.max(0, Math.ceil(Number(time))));
  const filter = { statuses: statusesOf(status), tags, since: clamp(since), until: clamp(until) };
  const search = new Search(objects as Objects, filter, { signal, timeoutMs });
  return search.page(types, after === "" ? undefined : hitOf(after), limit) as Promise<RunPage<Type>>;
}

interface Filter {
  readonly statuses: readonly RunStatus[];
  readonly tags: readonly string[];
  readonly since: number;
  readonly until: number;
}

/** The first hits of one source. With `hasMore`, there is at least one. */
interface Part {
  readonly hits: readonly Hit[];
  readonly hasMore: boolean;
}

class Search {
  readonly #objects: Objects;
  readonly #filter: Filter;
  readonly #wait: Wait;

  constructor(objects: Objects, filter: Filter, wait: Wait) {
    this.#objects = objects;
    this.#filter = filter;
    this.#wait = wait;
  }

  /** The index only proposes runs. Their records decide, because an earlier release may have changed them. */
  async page(types: readonly string[], start: Hit | undefined, limit: number): Promise<RunPage> {
    const marks = await Promise.all(types.map((type) => readMark(this.#objects, type, this.#wait)));
    const runs: FoundRun[] = [];
    let last: Hit | undefined;
    for (let after = start, count = limit + 1; ; count = Math.max(count, batchSize)) {
      const parts = types.map((type, i) =>
        marks[i]!.isValid ? this.#fromIndex(type, after, count) : this.#fromScan(type, after, count),
      );
      const { hits, hasMore } = merged((await Promise.all(parts)).flat());
      for (let at = 0; at < hits.length; ) {
        const batch = hits.slice(at, at + Math.min(batchSize, count));
        at += batch.length;
        for (const [i, run] of (await Promise.all(batch.map((hit) => this.#read(hit)))).entries()) {
          if (run === undefined) continue;
          if (runs.length === limit) return { runs, next: positionOf(last!).toString("base64url") };
          runs.push(run);
          last = batch[i];
        }
      }
      if (!hasMore) return { runs, next: undefined };
      after = hits.at(-1);
    }
  }

  async #read({ type, place }: Hit): Promise<FoundRun | undefined> {
    const id = idAt(place);
    const run = (await readRun(this.#objects, type, id, this.#wait))?.run;
    if (run && placeOf(run.startedAt, id) === place && this.#matches(run))
      return { type, ...summaryOf(id, run) };
  }

  #matches({ status, startedAt, tags = [] }: RunState): boolean {
    const filter = this.#filter;
    const isInTime = startedAt >= filter.since && startedAt < filter.until;
    return isInTime && filter.statuses.includes(status) && filter.tags.every((tag) => tags.includes(tag));
  }

  /** The lists are read in the order of a run's life, so a run that ends in the meantime is not missed. */
  async #fromIndex(type: string, after: Hit | undefined, limit: number): Promise<Part[]> {
    const { store, prefix } = this.#objects;
    const { statuses, tags, since, until } = this.#filter;
    const [first, end] = [placeOf(until - 1, ""), placeOf(since - 1, "")];
    const next = after === undefined ? first : after.place + (type > after.type ? "" : "\0");
    const from = [first, next].sort()[1]!;
    const parts: Part[] = [];
    for (const status of from < end ? statuses : []) {
      const list = listOf(prefix, type, status, tags[0] ?? "");
      const options = { ...this.#wait, limit: Math.min(limit, pageMax) };
      const { entries, rest } = await store.range({ from: list + from, to: list + end }, options);
      const hits = entries.map(({ key }) => ({ type, place: key.slice(list.length) }));
      parts.push({ hits, hasMore: rest !== null && hits.length > 0 });
    }
    return parts;
  }

  /** Reads every run of a type whose index is incomplete. */
  async #fromScan(type: string, after: Hit | undefined, limit: number): Promise<Part[]> {
    let [hits, hasMore]: [Hit[], boolean] = [[], false];
    for await (const page of scanRuns(this.#objects, type, this.#wait)) {
      for (const { id, run } of page) {
        const hit = { type, place: placeOf(run.startedAt, id) };
        if (this.#matches(run) && (after === undefined || compare(hit, after) > 0)) hits.push(hit);
      }
      hasMore ||= hits.length > limit;
      hits = hits.sort(compare).slice(0, limit);
    }
    return [{ hits, hasMore }];
  }
}

/** Joins the parts, as far as all of them were read. */
function merged(parts: readonly Part[]): Part {
  const [end] = parts.flatMap(({ hits, hasMore }) => (hasMore ? hits.at(-1)! : [])).sort(compare);
  const all = parts.flatMap(({ hits }) => hits.filter((hit) => !end || compare(hit, end) <= 0)).sort(compare);
  return {
    hits: all.filter((hit, i) => i === 0 || compare(hit, all[i - 1]!) !== 0),
    hasMore: end !== undefined,
  };
}
