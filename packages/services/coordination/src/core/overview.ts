import { sortedPage } from "@coterie/state-machine";
import { tokenOf } from "./locks.ts";
import { type Caller, denied, locksFolder } from "./rights.ts";
import type { Claim, SessionState, State } from "./state.ts";
import type { Page } from "./tree.ts";

/** A lock that is held, or that is not free yet because its last holder was lost. */
export interface LockInfo {
  readonly name: string;
  /** The nodes that hold the lock. */
  readonly holders: readonly string[];
  /** The sessions of these nodes, in the same order. */
  readonly sessions: readonly number[];
  /** The fencing token of the holders. */
  readonly token: number;
  /** For how long the first holder has had the lock. Undefined without a holder, or if the stored lock has no time. */
  readonly heldForMs: number | undefined;
  /** The nodes that wait for the lock, the next holder first. */
  readonly waiting: readonly string[];
}

/** A part of the locks, with their names, sorted by name. */
export interface LocksPage extends Page {
  readonly locks: readonly LockInfo[];
}

/** A node's session. Its lists have at most 100 entries each; `counts` has their full lengths. */
export interface SessionInfo {
  readonly id: number;
  readonly node: string;
  readonly leaseMs: number;
  /** The time until the session ends, unless the node renews it. */
  readonly expiresInMs: number;
  /** Whether `endSession` was called for this session. */
  readonly isEnding: boolean;
  /** The names of the locks that the session holds. */
  readonly locks: readonly string[];
  /** The names of the locks that the session waits for. */
  readonly waitsFor: readonly string[];
  /** The paths of the session's ephemeral files. */
  readonly files: readonly string[];
  readonly counts: Readonly<Record<"locks" | "waitsFor" | "files", number>>;
}

/** A part of the sessions, oldest first. */
export interface SessionsPage {
  readonly sessions: readonly SessionInfo[];
  /** Pass this id as `after` to get the next page. Undefined on the last page. */
  readonly next: number | undefined;
}

/** Lists locks or sessions. This is not part of `Query`, because that type is public. */
export type OverviewQuery = {
  readonly limit: number;
  readonly as?: Caller;
} /** With `prefixes`, only the locks whose names begin with one of them. */ & (
  | { readonly type: "locks"; readonly after: string; readonly prefixes?: readonly string[] }
  | { readonly type: "sessions"; readonly after: number }
);

const namesMax = 100;

/** `time` is an estimate of the current log time. Clients see only the locks that they may read, and their own sessions. */
export function overview(state: State, query: OverviewQuery, time: number): LocksPage | SessionsPage {
  const { as: caller, limit } = query;
  if (query.type === "locks") {
    const isWanted = (name: string): boolean =>
      name > query.after &&
      query.prefixes?.some((prefix) => name.startsWith(prefix)) !== false &&
      denied(state, caller, "read", `${locksFolder}/${name}`) === undefined;
    const { keys: names, next } = sortedPage(state.locks.keys(), limit, isWanted);
    return { names, locks: names.map((name) => lockInfo(state, name, time)), next };
  }
  const isWanted = (id: number): boolean =>
    id > query.after && (caller === undefined || state.sessions.get(id)!.client === caller);
  const { keys, next } = sortedPage(state.sessions.keys(), limit, isWanted);
  return { sessions: keys.map((id) => sessionInfo(state, id, time)), next };
}

function lockInfo({ locks, sessions }: State, name: string, time: number): LockInfo {
  const { holders, token, waiting } = locks.get(name)!;
  const clients = (claims: readonly Claim[]): string[] =>
    claims.map(({ session }) => sessions.get(session)!.client);
  const [first] = holders;
  const heldForMs =
    first?.since === undefined
      ? undefined
      : Math.max(0, atLeastRenewal(time, sessions.get(first.session)!) - first.since);
  return {
    name,
    holders: clients(holders),
    sessions: holders.map(({ session }) => session),
    token,
    heldForMs,
    waiting: clients(waiting),
  };
}

function sessionInfo(state: State, id: number, time: number): SessionInfo {
  const session = state.sessions.get(id)!;
  const locks: string[] = [];
  const waitsFor: string[] = [];
  for (const [request, name] of session.requests)
    (tokenOf(state.locks.get(name)!, { session: id, request }) > 0 ? locks : waitsFor).push(name);
  return {
    id,
    node: session.client,
    leaseMs: session.ttlMs,
    expiresInMs: Math.max(0, session.expiresAt - 1 - atLeastRenewal(time, session)),
    isEnding: session.isRevoked ?? false,
    locks: locks.slice(0, namesMax),
    waitsFor: waitsFor.slice(0, namesMax),
    files: sortedPage(session.files, namesMax, () => true).keys,
    counts: { locks: locks.length, waitsFor: waitsFor.length, files: session.files.size },
  };
}

/** After a snapshot was restored, the estimate is too low until the next command. */
function atLeastRenewal(time: number, { expiresAt, ttlMs }: SessionState): number {
  return Math.max(time, expiresAt - ttlMs - 1);
}
