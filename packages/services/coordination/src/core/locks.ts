import { limits } from "./limits.ts";
import type { Claim, LockState, Request, State } from "./state.ts";

/** A lock was granted to a request. */
export interface Grant extends Request {
  readonly token: number;
}

/** Called when a lock is granted. */
export type Granted = (grant: Grant) => void;

export type Acquired =
  | { readonly token: number }
  /** Another client holds the lock. The request waits if `mayWait` is true. */
  | { readonly heldBy: string }
  | { readonly refused: "full" };

function placeOf(claims: readonly Claim[], { session, request }: Request): number {
  return claims.findIndex((claim) => claim.session === session && claim.request === request);
}

/** The token with which a request holds its lock; 0 while the request waits. */
export function tokenOf({ holders, token }: LockState, request: Request): number {
  return placeOf(holders, request) < 0 ? 0 : token;
}

/** Whether another holder is allowed. The lowest `places` among all holders is the maximum number of holders. */
function hasPlaceFor({ holders }: LockState, { places }: Claim): boolean {
  return holders.length < places && holders.every((holder) => holders.length < holder.places);
}

/**
 * Grants the lock to the next requests, first come, first served. Deletes the lock if there are no requests left. Simultaneous
 * holders share one token, so resources that check tokens admit all of them, and reject earlier holders.
 */
export function pass(state: State, name: string, time: number, granted: Granted): void {
  const lock = state.locks.get(name)!;
  const { holders, waiting } = lock;
  if (time < lock.freeAt) return;
  while (waiting.length > 0 && hasPlaceFor(lock, waiting[0]!)) {
    const next = waiting.shift()!;
    if (holders.length === 0) lock.token = ++state.revision;
    holders.push({ ...next, since: time });
    lock.client = state.sessions.get(next.session)!.client;
    granted({ session: next.session, request: next.request, token: lock.token });
  }
  if (holders.length === 0) state.locks.delete(name);
}

/** Requests a lock. Repeating a request has no effect. */
export function acquire(
  state: State,
  name: string,
  claim: Claim,
  mayWait: boolean,
  time: number,
  granted: Granted,
  requestsMax: number = limits.requestsMax,
): Acquired {
  const { requests } = state.sessions.get(claim.session)!;
  if (!requests.has(claim.request)) {
    if (requests.size >= requestsMax) return { refused: "full" };
    const lock = state.locks.get(name) ?? { token: 0, holders: [], waiting: [], client: "", freeAt: 0 };
    state.locks.set(name, lock);
    lock.waiting.push(claim);
    pass(state, name, time, granted);
    if (tokenOf(lock, claim) > 0 || mayWait) requests.set(claim.request, name);
    else lock.waiting.pop();
  }
  // A repeated request may name another lock. Only the first name counts.
  const lock = state.locks.get(requests.get(claim.request) ?? name)!;
  const token = tokenOf(lock, claim);
  return token > 0 ? { token } : { heldBy: lock.client };
}

/** Ends a request that holds or waits for a lock. If the holder's session was lost, `delayMs` passes before the next grant. */
export function release(
  state: State,
  request: Request,
  time: number,
  granted: Granted,
  isLost: boolean = false,
): void {
  const { requests } = state.sessions.get(request.session)!;
  const name = requests.get(request.request);
  if (name === undefined) return;
  requests.delete(request.request);
  const lock = state.locks.get(name)!;
  const place = placeOf(lock.holders, request);
  if (place < 0) lock.waiting.splice(placeOf(lock.waiting, request), 1);
  else {
    const [holder] = lock.holders.splice(place, 1);
    if (isLost && holder!.delayMs > 0) {
      lock.freeAt = Math.max(lock.freeAt, time + holder!.delayMs);
      state.delayed.add(name);
      state.nextExpiry = Math.min(state.nextExpiry, lock.freeAt);
    }
  }
  pass(state, name, time, granted);
}

/** Grants each lock whose delay has ended to the next requests for this lock. */
export function endDelays(state: State, time: number, granted: Granted): void {
  for (const name of [...state.delayed]) {
    const lock = state.locks.get(name);
    if (lock !== undefined && time < lock.freeAt) continue;
    state.delayed.delete(name);
    if (lock !== undefined) pass(state, name, time, granted);
  }
}
