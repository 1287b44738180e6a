import type { Link, Panel } from "./panel.ts";

/** The page that a user is looking at. */
export interface Place extends Link {
  readonly after?: string;
  /** `after` of the pages that the user came through, the latest last. */
  readonly before?: readonly string[];
  /** The id of an action whose result the page shows. */
  readonly done?: string;
}

/** Servers limit the length of an address, so only the latest pages are remembered. */
const beforeLengthMax = 1_000;

export const filterPrefix = "filter.";

export function placeOf(query: URLSearchParams): Required<Place> {
  const text = (name: string): string => query.get(name) ?? "";
  return {
    panel: text("panel"),
    within: text("within"),
    search: text("search"),
    filters: Object.fromEntries(
      [...query]
        .filter(([name, value]) => name.startsWith(filterPrefix) && value !== "")
        .map(([name, value]) => [name.slice(filterPrefix.length), value]),
    ),
    item: text("item"),
    after: text("after"),
    before: query.getAll("before"),
    done: text("done"),
  };
}

/** An address of this console. It only has a query, so the console works below any path. */
export function linkTo({
  panel,
  within,
  item,
  search,
  filters = {},
  after,
  before = [],
  done,
}: Place): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries({ panel, within, item, search, after, done }))
    if (value) query.set(name, value);
  for (const [name, value] of Object.entries(filters)) if (value) query.set(filterPrefix + name, value);
  for (const one of before) query.append("before", one);
  return `?${query}`;
}

/** Whether a search or a filter leaves rows out. */
export const isNarrowed = ({ search, filters }: Required<Place>): boolean =>
  search !== "" || Object.keys(filters).length > 0;

/** The place with its times in ISO 8601. A form without the script sends them without a zone, and means UTC. */
export function withTimes(place: Required<Place>, { filters = [] }: Panel): Required<Place> {
  const entries = Object.entries(place.filters).map(([name, value]) => {
    if (!filters.some((filter) => filter.name === name && filter.type === "time")) return [name, value];
    const time = new Date(/T[\d:.]+$/.test(value) ? `${value}Z` : value).toJSON();
    if (time === null) throw new Error(`“${value}” is not a time. Enter a date and a time.`);
    return [name, time];
  });
  return { ...place, filters: Object.fromEntries(entries) };
}

export function nextPlace(place: Required<Place>, after: string): Place {
  const before = [...place.before, place.after].slice(-20);
  while (before.join("").length > beforeLengthMax) before.shift();
  return { ...place, after, before, done: "" };
}

/** Undefined if the page before this one is not remembered. */
export function previousPlace(place: Required<Place>): Place | undefined {
  const after = place.before.at(-1);
  return after === undefined ? undefined : { ...place, after, before: place.before.slice(0, -1), done: "" };
}
