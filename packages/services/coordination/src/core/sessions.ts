import { forget, see } from "./caches.ts";
import { limits } from "./limits.ts";
import { endDelays, type Granted, release, tokenOf } from "./locks.ts";
import type { State } from "./state.ts";
import { remove } from "./tree.ts";

/** A session's requests for locks, each with its token; 0 while the request waits. */
export type Claims = readonly (readonly [request: number, token: number])[];

function extend(state: State, session: number, time: number): void {
  const open = state.sessions.get(session)!;
  // Log time has whole milliseconds. The extra millisecond ensures that the lease is not shorter than the client assumes.
  open.expiresAt = time + open.ttlMs + 1;
  state.nextExpiry = Math.min(state.nextExpiry, open.expiresAt);
}

/** Opens a session. Its number must be unique. */
export function open(
  state: State,
  session: number,
  { client, ttlMs }: { readonly client: string; readonly ttlMs: number },
  time: number,
): { readonly session: number } | { readonly refused: "full" } {
  if (state.sessions.size >= limits.sessionsMax) return { refused: "full" };
  state.sessions.set(session, { client, ttlMs, expiresAt: 0, files: new Set(), requests: new Map() });
  extend(state, session, time);
  return { session };
}

/** What a client reports with each renewal. */
export interface Renewal {
  /** The lock and cache requests that the client still needs. The group ends all other requests up to the number `upTo`. */
  readonly live: readonly number[];
  readonly upTo: number;
  /** The client's copy of the state includes every change up to this revision. */
  readonly seen?: number;
}

export function keepAlive(
  state: State,
  session: number,
  { live, upTo, seen = 0 }: Renewal,
  time: number,
  granted: Granted,
): Claims {
  extend(state, session, time);
  const { requests } = state.sessions.get(session)!;
  const wanted = new Set(live);
  const isWanted = (request: number): boolean => request > upTo || wanted.has(request);
  see(state, session, seen, isWanted);
  for (const request of [...requests.keys()])
    if (!isWanted(request)) release(state, { session, request }, time, granted);
  return [...requests].map(
    ([request, name]) => [request, tokenOf(state.locks.get(name)!, { session, request })] as const,
  );
}

/** Ends a session, removes its ephemeral files, and releases its locks. `isLost`: the lease has expired. */
export function close(state: State, session: number, time: number, granted: Granted, isLost = false): void {
  const { files, requests } = state.sessions.get(session)!;
  // Waiting requests end first, in reverse order, so that the session gets no locks that it would lose immediately.
  const isHeld = (request: number): boolean =>
    tokenOf(state.locks.get(requests.get(request)!)!, { session, request }) > 0;
  const held = new Set([...requests.keys()].filter(isHeld));
  for (const request of [...requests.keys()].reverse())
    if (!held.has(request)) release(state, { session, request }, time, granted);
  for (const request of held) release(state, { session, request }, time, granted, isLost);
  for (const path of [...files]) remove(state, path);
  forget(state, session);
  state.sessions.delete(session);
}

/** Ends sessions whose leases have expired, and lock delays that are over. Skips the search if nothing can be due yet. */
export function expire(state: State, time: number, granted: Granted): void {
  if (time < state.nextExpiry) return;
  for (const [session, { expiresAt }] of [...state.sessions])
    if (expiresAt <= time) close(state, session, time, granted, true);
  endDelays(state, time, granted);
  state.nextExpiry = Number.POSITIVE_INFINITY;
  for (const { expiresAt } of state.sessions.values())
    state.nextExpiry = Math.min(state.nextExpiry, expiresAt);
  for (const name of state.delayed)
    state.nextExpiry = Math.min(state.nextExpiry, state.locks.get(name)!.freeAt);
}
