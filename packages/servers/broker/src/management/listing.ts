import { Pattern } from "../core/access/pattern.ts";
import { PatternError } from "../core/access/pattern-syntax.ts";
import { badRequest, HttpError } from "./http-error.ts";
import { ok, type Reply, type Request } from "./route.ts";

const pageSizeMax = 500;
const columnsMax = 100;

type Path = readonly string[];

/** Replies with one object. The query's `columns` selects its fields. */
export function shown({ query }: Request, item: object): Reply {
  return ok(selector(query)(item));
}

/**
 * Replies with a list. The query can sort it, select `columns`, and ask for a page, which it can filter by `name`. With
 * `complete`, the items need only `vhost` and `name`, and only those in the reply are completed.
 */
export function listed<Item extends object>(
  request: Request,
  items: readonly Item[],
  complete?: (item: Item) => object,
): Reply {
  const { query } = request;
  if (complete !== undefined && query.has("sort")) return listed(request, items.map(complete));
  const columns = selector(query);
  const select = (item: Item): unknown => columns(complete?.(item) ?? item);
  const all = sorted(items, query);
  if (!query.has("page")) return ok(all.map(select));
  const page = Number(query.get("page"));
  const size = Number(query.get("page_size") ?? 100);
  if (![page, size].every((number) => Number.isInteger(number) && number > 0) || size > pageSizeMax) {
    const reason = `page must be at least 1, and page_size from 1 to ${pageSizeMax}.`;
    throw new HttpError(400, "invalid_pagination_parameters", reason);
  }
  const matches = nameFilter(query);
  const filtered = all.filter((item) => matches(String(valueAt(item, ["name"]) ?? "")));
  const pages = Math.ceil(filtered.length / size);
  if ((page - 1) * size > filtered.length)
    throw new HttpError(400, "page_out_of_range", `There is no page ${page}: the last page is ${pages}.`);
  const onPage = filtered.slice((page - 1) * size, page * size);
  return ok({
    filtered_count: filtered.length,
    item_count: onPage.length,
    items: onPage.map(select),
    page,
    page_count: pages,
    page_size: size,
    total_count: all.length,
  });
}

function nameFilter(query: URLSearchParams): (name: string) => boolean {
  const wanted = query.get("name") ?? "";
  if (query.get("use_regex") !== "true") return (name) => name.toLowerCase().includes(wanted.toLowerCase());
  try {
    // JavaScript's RegExp backtracks, so one request could stall the node.
    const pattern = new Pattern(`(?i)${wanted}`);
    return (name) => pattern.test(name);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return badRequest(`name is not a regular expression that the broker can match: ${error.message}.`);
  }
}

function valueAt(item: unknown, path: Path): unknown {
  let value = item;
  for (const name of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return undefined;
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}

function compare(a: unknown, b: unknown): number {
  if (typeof a === "number" && typeof b === "number") return a - b;
  const [first, second] = [a, b].map((value) => (typeof value === "object" ? "" : String(value ?? "")));
  return first! < second! ? -1 : first! > second! ? 1 : 0;
}

function sorted<Item>(items: readonly Item[], query: URLSearchParams): readonly Item[] {
  const paths = [query.get("sort") ?? "vhost", "vhost", "name"].map((name) => name.split("."));
  const list = items.toSorted((a, b) =>
    paths.reduce((order, path) => order || compare(valueAt(a, path), valueAt(b, path)), 0),
  );
  return query.get("sort_reverse") === "true" ? list.reverse() : list;
}

function selector(query: URLSearchParams): (item: object) => unknown {
  const paths = (query.get("columns") || undefined)?.split(",").map((column) => column.split("."));
  if (paths === undefined) return (item) => item;
  if (paths.length > columnsMax) badRequest(`columns has more than ${columnsMax} names.`);
  return (item) => selected(item, paths);
}

function selected(value: unknown, paths: readonly Path[]): unknown {
  if (typeof value !== "object" || value === null || paths.some((path) => path.length === 0)) return value;
  if (Array.isArray(value)) return value.map((item) => selected(item, paths));
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, field]) => {
      const below = paths.filter(([first]) => first === name).map((path) => path.slice(1));
      return below.length === 0 ? [] : [[name, selected(field, below)]];
    }),
  );
}
