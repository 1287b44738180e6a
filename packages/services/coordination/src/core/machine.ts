import { type StateMachine, stateMachine } from "@coterie/state-machine";
import { type Awaited, awaitCopies, cache, guardCopy, isSettled } from "./caches.ts";
import { type ClientUpdate, updateOf } from "./client-updates.ts";
import { type Changes, changesAfter, forgetOld, noteLoss } from "./history.ts";
import { limits } from "./limits.ts";
import { type Acquired, acquire, type Granted, release } from "./locks.ts";
import { urgencyOf } from "./overload.ts";
import { type OverviewQuery, overview } from "./overview.ts";
import { aclOf, type Caller, type Denied, denied, locksFolder, removalDenied } from "./rights.ts";
import { type Claims, close, expire, keepAlive, open, type Renewal } from "./sessions.ts";
import { type Acl, type Claim, type Content, emptyState, type Request, type State } from "./state.ts";
import { type ConditionalChange, type TransactionResult, transact } from "./transaction.ts";
import { changeAcl, list, type Page, type Refusal, remove, type Written, write } from "./tree.ts";

/** A condition for a change: the lock `name` must be held with this token. */
export interface Condition {
  readonly name: string;
  readonly token: number;
  /** The lock must be exclusive. Only old logs lack this field. */
  readonly isExclusive?: true;
}

/** A file that a command changes, and the conditions for the change. */
export interface Target {
  readonly path: string;
  /** The required revision of the file; 0: the file must not exist; undefined: any revision. */
  readonly expected: number | undefined;
  readonly holding: Condition | undefined;
}

/**
 * A command for the replicated log. `as` is the verified name of the client that sent the command. The client's rights are
 * checked when the command is applied. Without `as`, the command comes from a member.
 */
export type Command = Order & { readonly as?: string };

export type Order =
  | { readonly type: "open"; readonly client: string; readonly ttlMs: number; readonly version?: number }
  | ({ readonly type: "keep-alive"; readonly session: number } & Renewal)
  | { readonly type: "close"; readonly session: number }
  | ({
      readonly type: "acquire";
      readonly name: string;
      readonly mayWait: boolean;
      readonly isOneOfMany?: true;
    } & Claim)
  | ({ readonly type: "release" } & Request)
  | ({ readonly type: "cache"; readonly folder: string } & Request)
  | ({ readonly type: "write"; readonly content: Content; readonly session: number | null } & Target)
  | ({ readonly type: "remove" } & Target)
  | {
      readonly type: "together";
      readonly changes: readonly ConditionalChange[];
      /** Set if one of the files is ephemeral. */
      readonly session: number | null;
      readonly holding: Condition | undefined;
    }
  | {
      readonly type: "acl";
      readonly path: string;
      readonly acl: Acl;
      /** The required revision of the ACL. */
      readonly expected: number | undefined;
    };

export type Result = Outcome & {
  /** Some caches may not include the change yet. The writer waits until all caches include this revision. */
  readonly unseen?: number;
};

type Outcome =
  | Acquired
  | Written
  | Refusal
  | TransactionResult
  | Denied
  | { readonly aclRevision: number }
  | { readonly session: number }
  | { readonly claims: Claims }
  | { readonly removed: boolean }
  | { readonly done: true }
  | { readonly refused: "session" | "lock" | "shared" };

/** A query of the state. `as` is the client that sent the query. The answer contains only data that the client may read. */
export type Query = Question & { readonly as?: string };

export type Question =
  | { readonly type: "read"; readonly path: string }
  | {
      readonly type: "list";
      readonly path: string;
      readonly after: string | undefined;
      readonly limit: number;
    }
  | { readonly type: "changes"; readonly path: string; readonly after: number }
  | { readonly type: "revision" }
  | { readonly type: "acl"; readonly path: string }
  /** An update for a session: changes to cached files after a revision, and granted locks that are not in `told`. */
  | {
      readonly type: "news";
      readonly session: number;
      readonly after: number;
      readonly told: readonly number[];
    }
  | { readonly type: "settled"; readonly paths: readonly string[]; readonly revision: number };

/** Lets a session end when its node closes it, or when its lease expires. Like `OverviewQuery`, it is not in the public types. */
export interface Revocation {
  readonly type: "revoke";
  readonly session: number;
  readonly as?: string;
}

/** Skips the revisions up to this one, and so the tokens that a cluster may have granted after its backup. Not in the public types. */
interface Advance {
  readonly type: "advance";
  readonly revision: number;
  /** Watches cannot continue after the skipped revisions. */
  readonly isAfterLoss?: true;
  readonly as?: string;
}

/** A file's content, and its revisions. */
export interface File {
  readonly content: Content;
  /** The revision that wrote this content. */
  readonly revision: number;
  /** The revision that created the file. It changes if the file is removed and created again. */
  readonly instance: number;
  readonly isEphemeral: boolean;
}

/** A file's ACL, and the revision that set the ACL; 0 if the ACL is inherited. */
export type FileAcl = Acl & { readonly revision: number };

export type Answer = File | null | Page | Changes | number | boolean | FileAcl | ClientUpdate | Denied;

/** Called while commands are being applied. */
export interface Listener {
  readonly granted: Granted;
  /** A file has changed, or a cache has caught up. */
  readonly changed: (revision: number) => void;
  /** A writer waits for a session's caches. */
  readonly awaited: Awaited;
  /** A session can no longer be renewed. */
  readonly revoked?: (session: number) => void;
  /** A command was applied. The listener must not change the state. */
  readonly applied?: (state: State) => void;
}

export type Machine = StateMachine<Command, Result, Query, Answer>;

/** The version that every member has, even one that is down. A node's first command opens its session, and states it. */
export const coordinationFloor = 5;

/** The state machine: files, sessions and locks. Only queries use `now`, a monotonic clock, to report durations. */
export function coordinationMachine(listener: Listener, now: () => number = () => 0): Machine {
  const { granted, changed, awaited } = listener;
  let known = -1;
  /** Log time minus `now()`, at the latest command. */
  let offsetMs = Number.NEGATIVE_INFINITY;
  return stateMachine<State, Command, Result, Query, Answer>({
    initial: emptyState,
    version: 5,
    versionOf,
    urgencyOf,
    apply(state, command, { index, time }) {
      offsetMs = time - now();
      expire(state, time, granted);
      const before = state.revision;
      const result = apply(state, command, index, time, listener);
      const { revision, settled } = state;
      if (revision + settled !== known) changed(revision);
      known = revision + settled;
      const isAwaited = awaitCopies(state, before, awaited);
      listener.applied?.(state);
      forgetOld(state);
      return isAwaited ? { ...result, unseen: revision } : result;
    },
    query: (state, query: Query | OverviewQuery) =>
      query.type === "locks" || query.type === "sessions"
        ? (overview(state, query, Math.round(offsetMs + now())) as Answer)
        : ask(state, query),
    digest: ({ revision, bytes, files, sessions, locks }) =>
      [revision, bytes, files.size, sessions.size, locks.size].join(),
  });
}

/** Caches need version 1, rights version 2, revocations version 3, more than 1,024 locks of a session version 4, and `advance` version 5. */
function versionOf(command: Command | Revocation | Advance): number {
  const { type, as } = command;
  if (type === "open" && command.version !== undefined) return command.version;
  if (type === "advance") return 5;
  if (type === "acquire" && command.isOneOfMany) return 4;
  if (type === "revoke") return 3;
  return as !== undefined || type === "acl" ? 2 : type === "cache" ? 1 : 0;
}

function apply(
  state: State,
  command: Command | Revocation | Advance,
  index: number,
  time: number,
  listener: Listener,
): Outcome {
  const { as: caller } = command;
  const { granted } = listener;
  if (command.type === "advance") {
    if (caller === undefined && command.isAfterLoss) noteLoss(state, command.revision);
    if (caller === undefined) state.revision = Math.max(state.revision, command.revision);
    return { done: true };
  }
  if ("session" in command && command.session !== null && !mayUse(state, command.session, command))
    return { refused: "session" };
  if (command.type === "revoke") {
    state.sessions.get(command.session)!.isRevoked = true;
    listener.revoked?.(command.session);
    return { done: true };
  }
  const lacks = commandDenied(state, caller, command);
  if (lacks !== undefined) return lacks;
  if ("holding" in command && command.holding !== undefined) {
    const { name, token } = command.holding;
    const lock = state.locks.get(name);
    if (lock === undefined || lock.token !== token || lock.holders.length === 0) return { refused: "lock" };
    // The holders share their token, so it does not show whether the caller is still one of them.
    if (command.holding.isExclusive && lock.holders.some(({ places }) => places > 1))
      return { refused: "shared" };
  }
  switch (command.type) {
    case "open":
      // The log index serves as a unique session id.
      return open(state, index, command, time);
    case "keep-alive":
      if (caller !== undefined) guardCopy(state, command.session);
      return { claims: keepAlive(state, command.session, command, time, granted) };
    case "close":
      // The work of a revoked session may not have stopped yet, so the delays of its locks apply.
      close(state, command.session, time, granted, state.sessions.get(command.session)!.isRevoked);
      return { done: true };
    case "acquire": {
      const { name, mayWait, session, request, places, delayMs } = command;
      const requestsMax = command.isOneOfMany ? limits.manyRequestsMax : limits.requestsMax;
      return acquire(state, name, { session, request, places, delayMs }, mayWait, time, granted, requestsMax);
    }
    case "release":
      release(state, command, time, granted);
      return { done: true };
    case "cache": {
      const cached = cache(state, command.session, command);
      if (caller !== undefined) guardCopy(state, command.session);
      return cached;
    }
    case "write":
      return write(state, command.path, command.content, command.session, command.expected);
    case "remove":
      return remove(state, command.path, command.expected);
    case "together":
      return transact(state, command.changes, command.session, caller);
    case "acl":
      return changeAcl(state, command.path, command.acl, command.expected);
  }
}

function mayUse(state: State, session: number, { type, as }: Command | Revocation): boolean {
  if (!isOpen(state, session, as)) return false;
  return !state.sessions.get(session)!.isRevoked || type === "close" || type === "revoke";
}

/** Whether the session exists and belongs to the caller. Checks the owner, because clients can guess session numbers. */
function isOpen(state: State, session: number, caller: Caller): boolean {
  const open = state.sessions.get(session);
  return open !== undefined && (caller === undefined || open.client === caller);
}

/** The right that the caller lacks for a command, if any. Transactions check each change separately. */
function commandDenied(state: State, caller: Caller, command: Command): Denied | undefined {
  if (caller === undefined) return undefined;
  switch (command.type) {
    case "write":
      return denied(state, caller, "write", command.path);
    case "remove":
      return removalDenied(state, caller, command.path);
    case "acquire":
      // Shared locks also need the right to write, so that clients that may only read cannot block others.
      return denied(state, caller, "write", `${locksFolder}/${command.name}`);
    case "cache":
      return denied(state, caller, "read", command.folder);
    case "acl":
      return (
        denied(state, caller, "change", command.path) ??
        (state.files.has(command.path) ? undefined : denied(state, caller, "write", command.path))
      );
    default:
      return undefined;
  }
}

function ask(state: State, query: Query): Answer {
  const { as: caller } = query;
  if ("path" in query) {
    const lacks = denied(state, caller, "read", query.path);
    if (lacks !== undefined) return lacks;
  }
  switch (query.type) {
    case "read": {
      const file = state.files.get(query.path);
      if (file === undefined) return null;
      const { content, revision, instance, owner } = file;
      return { content, revision, instance, isEphemeral: owner !== null };
    }
    case "list": {
      const { path, after, limit } = query;
      const folder = path === "/" ? "" : path;
      const isSeen = (name: string): boolean =>
        denied(state, caller, "read", `${folder}/${name}`) === undefined;
      return list(state, path, after, limit, isSeen);
    }
    case "changes":
      return changesAfter(state, query.path, query.after, caller);
    case "acl": {
      const revision = state.files.get(query.path)?.aclRevision ?? 0;
      return { ...aclOf(state, query.path), revision };
    }
    case "news":
      return isOpen(state, query.session, caller) ? updateOf(state, query) : null;
    case "revision":
      return state.revision;
    case "settled":
      return isSettled(state, query.paths, query.revision);
  }
}
