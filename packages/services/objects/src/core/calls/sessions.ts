// An object remembers the calls of each calling process until that process has the results, so a retry is never applied twice.
import { valueBytesMax } from "../limits.ts";
import { byteLength } from "../values/json.ts";
import type { Outcome } from "./outcome.ts";

/** Identifies a call in all its attempts. */
export interface CallId {
  /** The calling process. */
  readonly session: string;
  readonly number: number;
  /** The process no longer waits for any call to this object with a lower number. */
  readonly floor: number;
  /** A revision that the process had seen when the call began. */
  readonly since: number;
  /** Whether an earlier attempt may still run. The outcome must then be stored, even if the call changes nothing. */
  readonly isRetry?: boolean;
}

interface Session {
  readonly id: string;
  readonly floor: number;
  /** The highest `since` of the session's calls. */
  readonly since: number;
  /** The wall clock at the latest call. */
  readonly at: number;
  /** Whether a retry was applied. The first attempt of that call may still be on its way. */
  readonly hadRetry?: true | undefined;
  /** The outcome is null if there was no room for it. */
  readonly calls: readonly (readonly [number: number, outcome: Outcome | null])[];
}

export interface Sessions {
  /** The most recently used session is last. */
  readonly open: readonly Session[];
  /** The highest `since` of all evicted sessions. A call with a higher `since` cannot be one of their calls. */
  readonly evicted: number;
}

export const noSessions: Sessions = { open: [], evicted: -1 };

const sessionsMax = 64;
const sessionMs = 900_000;

/** Returns the outcome of a call that was applied, undefined for a new call, and null if the object cannot tell. */
export function recall({ open, evicted }: Sessions, call: CallId): Outcome | null | undefined {
  const session = open.find(({ id }) => id === call.session);
  const known = session?.calls.find(([number]) => number === call.number);
  if (known) return known[1];
  return call.number < (session?.floor ?? 0) || call.since <= evicted ? null : undefined;
}

export function remember(sessions: Sessions, call: CallId, outcome: Outcome, now: number): Sessions {
  const before = sessions.open.find(({ id }) => id === call.session);
  const floor = Math.max(before?.floor ?? 0, call.floor);
  const calls = before?.calls.filter(([number]) => number >= floor) ?? [];
  calls.push([call.number, outcome]);
  const open = sessions.open.filter((session) => session !== before);
  let { evicted } = sessions;
  // The revision tells a session that is old from one that only looks old after a step of the clock.
  const isOld = ({ at, since }: Session): boolean => at < now - sessionMs && since < call.since - 1_000;
  while (open[0] && (open.length >= sessionsMax || isOld(open[0])))
    evicted = Math.max(evicted, open.shift()!.since);
  const since = Math.max(before?.since ?? 0, call.since);
  open.push({ id: call.session, floor, since, at: now, hadRetry: call.isRetry || before?.hadRetry, calls });
  return { open, evicted };
}

/** The highest `since` of all calls that these sessions have ever known. */
export const highestSince = ({ open, evicted }: Sessions): number =>
  Math.max(evicted, ...open.map(({ since }) => since));

/** Drops the oldest outcomes that do not fit into a record. Their calls stay known as applied. */
export function fitted(sessions: Sessions): Sessions {
  let room = valueBytesMax + 1_024;
  const fit = (call: Session["calls"][number]): Session["calls"][number] => {
    const bytes = byteLength(JSON.stringify(call[1]));
    if (bytes > room) return [call[0], null];
    room -= bytes;
    return call;
  };
  const open = sessions.open
    .toReversed()
    .map((session) => ({ ...session, calls: session.calls.toReversed().map(fit).reverse() }));
  return { ...sessions, open: open.reverse() };
}
