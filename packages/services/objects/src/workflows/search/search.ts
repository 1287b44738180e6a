import { chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { checkWait } from "../../call-checks.ts";
import { pageMax, timeMax } from "../../core/limits.ts";
import { hooksOf } from "../../core/runtime.ts";
import type { Definitions, Objects } from "../../definition.ts";
import { tagsRule } from "../limits.ts";
import { summaryOf } from "../methods.ts";
import type { RunState } from "../state.ts";
import type { RunStatus, RunSummary } from "../types.ts";
import {
  comparePlaces,
  cursorOf,
  type Hit,
  isCursor,
  listReader,
  type Source,
  walkIndex,
} from "./index-walk.ts";
import { idAt, placeOf, readMark, readRun, scanRuns, statuses } from "./run-index.ts";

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
function statusesOf(given: SearchRunsOptions["status"]): readonly RunStatus[] {
  const list = [given === undefined ? statuses : given].flat();
  if (list.every((status) => statuses.includes(status)))
    return statuses.filter((status) => list.includes(status));
  throw new OptionError(
    `status must be one of ${statuses.join(", ")}, or a list of them, not ${String(given)}.`,
  );
}

export async function searchRuns<
  Types extends Definitions,
  Type extends keyof Types & string = keyof Types & string,
>(objects: Objects<Types>, options: SearchRunsOptions<Type> = {}): Promise<RunPage<Type>> {
  checkWait("search", options, ["status", ...Object.keys(searchTable)]);
  const { signal, timeoutMs, status, ...given } = options;
  const { type, tags, since, until, after, limit } = chooseOptions<typeof given & {}>(
    "search",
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
  if (after !== "" && !isCursor(after))
    throw new OptionError("after must be the next of an earlier page of search.");
  const filter = { statuses: statusesOf(status), tags, since: Number(since), until: Number(until) };
  const search = new Search(objects as Objects, filter, { signal, timeoutMs });
  return search.page(types, after, limit) as Promise<RunPage<Type>>;
}

interface Filter {
  readonly statuses: readonly RunStatus[];
  readonly tags: readonly string[];
  readonly since: number;
  readonly until: number;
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

  /** The index only proposes runs. Their records decide, because a stored run may have been changed without its entries. */
  async page(types: readonly string[], after: string, limit: number): Promise<RunPage> {
    const marks = await Promise.all(types.map((type) => readMark(this.#objects, type, this.#wait)));
    const sources = types.map((type, i) => ({
      label: type,
      read: marks[i]!.isValid ? this.#fromIndex(type) : this.#fromScan(type),
    }));
    const { since, until } = this.#filter;
    // One more run shows whether there is another page.
    const firstBatch = limit + 1;
    const runs: FoundRun[] = [];
    let last: Hit | undefined;
    for await (const batch of inBatches(walkIndex(sources, { since, until, after, firstBatch }), firstBatch))
      for (const [i, run] of (await Promise.all(batch.map((hit) => this.#read(hit)))).entries()) {
        if (run === undefined) continue;
        if (runs.length === limit) return { runs, next: cursorOf(last!) };
        runs.push(run);
        last = batch[i];
      }
    return { runs, next: undefined };
  }

  async #read({ source: { label: type }, place }: Hit): Promise<FoundRun | undefined> {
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

  #fromIndex(type: string): Source["read"] {
    const { store, prefix } = this.#objects;
    const { statuses, tags } = this.#filter;
    return listReader({ prefix, type, statuses, tag: tags[0] ?? "" }, async (range, limit) => {
      const { entries, rest } = await store.range(range, { ...this.#wait, limit: Math.min(limit, pageMax) });
      return { entries, hasMore: rest !== null && entries.length > 0 };
    });
  }

  /** Reads every run of a type whose index is incomplete. */
  #fromScan(type: string): Source["read"] {
    return async ({ from }, limit) => {
      let [places, hasMore]: [string[], boolean] = [[], false];
      for await (const page of scanRuns(this.#objects, type, this.#wait)) {
        for (const { id, run } of page) {
          const place = placeOf(run.startedAt, id);
          if (this.#matches(run) && comparePlaces(place, from) >= 0) places.push(place);
        }
        hasMore ||= places.length > limit;
        places = places.sort(comparePlaces).slice(0, limit);
      }
      return { places, hasMore };
    };
  }
}

/** A batch also ends after `enough` hits in all, because most searches need no more. */
async function* inBatches(hits: AsyncIterable<Hit>, enough: number): AsyncIterable<Hit[]> {
  const batch: Hit[] = [];
  let count = 0;
  for await (const hit of hits) {
    batch.push(hit);
    if (++count === enough || batch.length === batchSize) yield batch.splice(0);
  }
  yield batch;
}
