import { sortedPage } from "@coterie/state-machine";
import type { Page, PageQuery, Row, RowsQuery } from "./panel.ts";

/** Creates `pageOf` for a query. */
export function pagerFor({ search, after, limit }: PageQuery): RowsQuery["pageOf"] {
  return <Item>(items: Iterable<Item>, keyOf: (item: Item) => string, rowOf: (item: Item) => Row): Page => {
    const all = [...items];
    const allKeys = all.map((item) => keyOf(item));
    const { keys, next } = sortedPage(
      allKeys,
      limit,
      (key) => (after === "" || key > after) && key.includes(search),
    );
    const places = new Map(keys.map((key) => [key, -1]));
    for (const [i, key] of allKeys.entries()) if (places.has(key)) places.set(key, i);
    return { rows: [...places.values()].map((i) => rowOf(all[i]!)), next };
  };
}
