import { isOutdated } from "./caches.ts";
import { tokenOf } from "./locks.ts";
import type { State } from "./state.ts";

/** An update for a client without a copy of the state. The field names are part of the protocol between members and clients. */
export interface ClientUpdate {
  /** The revision of the state that this object describes. */
  readonly revision: number;
  /** The locks that the client's session holds. */
  readonly held: readonly (readonly [request: number, token: number])[];
  /** Whether files that the client caches may have changed. */
  readonly isOutdated: boolean;
  /** Whether there is anything new: outdated caches, or locks that the client does not know of yet. */
  readonly isNews: boolean;
  /** Set if the session can no longer be renewed. It stays set, so it does not count for `isNews`. */
  readonly isRevoked?: true;
}

/** Idempotent: if a response is lost, the next response contains the same information. */
export function updateOf(
  state: State,
  {
    session,
    after,
    told,
  }: { readonly session: number; readonly after: number; readonly told: readonly number[] },
): ClientUpdate {
  const held: (readonly [number, number])[] = [];
  const { requests, isRevoked } = state.sessions.get(session)!;
  for (const [request, name] of requests) {
    const token = tokenOf(state.locks.get(name)!, { session, request });
    if (token > 0) held.push([request, token]);
  }
  const known = new Set(told);
  const outdated = isOutdated(state, session, after);
  const isNews = outdated || held.some(([request]) => !known.has(request));
  return { revision: state.revision, held, isOutdated: outdated, isNews, ...(isRevoked && { isRevoked }) };
}
