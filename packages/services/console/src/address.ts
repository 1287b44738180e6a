import type { Link } from "./panel.ts";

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

export function placeOf(query: URLSearchParams): Required<Place> {
  const text = (name: string): string => query.get(name) ?? "";
  return {
    panel: text("panel"),
    within: text("within"),
    search: text("search"),
    after: text("after"),
    before: query.getAll("before"),
    done: text("done"),
  };
}

/** An address of this console. It only has a query, so the console works below any path. */
export function linkTo({ panel, within, search, after, before = [], done }: Place): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries({ panel, within, search, after, done }))
    if (value) query.set(name, value);
  for (const one of before) query.append("before", one);
  return `?${query}`;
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
