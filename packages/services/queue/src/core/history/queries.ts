import { findById } from "../find-by-id.ts";
import type { State } from "../state.ts";
import { type FoundEvents, type FoundLife, findEvents, findLife } from "./lookup.ts";
import { type FoundPage, type Search, search } from "./search.ts";

/** Like `Inspection`, these queries are not part of the public type `Query`. */
export type HistoryQuery =
  | { readonly type: "life"; readonly id: number }
  | { readonly type: "events"; readonly id: number; readonly from: number }
  | { readonly type: "life-of-id"; readonly queue: string; readonly customId: string }
  | Search;

/** The answer to each query; null if the message is neither queued nor kept. */
export interface HistoryAnswers {
  life: FoundLife | null;
  "life-of-id": FoundLife | null;
  events: FoundEvents | null;
  search: FoundPage;
}

export function isHistoryQuery(query: { readonly type: string }): query is HistoryQuery {
  return (
    query.type === "life" || query.type === "life-of-id" || query.type === "events" || query.type === "search"
  );
}

export function askHistory(state: State, query: HistoryQuery): HistoryAnswers[keyof HistoryAnswers] {
  if (query.type === "life-of-id") return findById(state, query.queue, query.customId);
  if (query.type === "search") return search(state, query);
  return query.type === "life" ? findLife(state, query.id) : findEvents(state, query.id, query.from);
}
