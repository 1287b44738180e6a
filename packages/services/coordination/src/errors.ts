import { OptionError, shareClass } from "@coterie/options";
import type { Result, Target } from "./core/machine.ts";

/**
 * The lock is already held, and the call asked not to wait for it. Your function was not called.
 * - May have happened: no
 * - What to do: Try again later, or set `timeoutMs` to wait for the lock. The error's `holder` field identifies the
 *   node that holds the lock.
 */
export class LockBusyError extends Error {
  readonly code = "COORDINATION_LOCK_BUSY";
  override readonly name = "LockBusyError";
  readonly mayCommit = false;
  /** The node that holds the lock. */
  readonly holder: string;
  constructor(lock: string, holder: string) {
    super(`${holder} holds the lock ${lock}. Try again later, or set timeoutMs to wait for it.`);
    this.holder = holder;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(LockBusyError, "coordination.LockBusyError");
}

/**
 * The lock was not granted within `timeoutMs`. The request was withdrawn, and your function was not called.
 * - May have happened: no
 * - What to do: Retry, or raise `timeoutMs`. If the error's `holder` field is undefined, the replicated group did not
 *   respond, so check that a majority of
 *   the voters is running.
 */
export class LockTimeoutError extends Error {
  readonly code = "COORDINATION_LOCK_TIMEOUT";
  override readonly name = "LockTimeoutError";
  readonly mayCommit = false;
  /** The node that held the lock at the time of the request; undefined if the group has not responded. */
  readonly holder: string | undefined;
  constructor(lock: string, timeoutMs: number, holder: string | undefined) {
    const why =
      holder === undefined
        ? "the group did not respond. Check that a majority of the voters is running."
        : `${holder} held it.`;
    super(`The lock ${lock} was not granted within ${timeoutMs} ms: ${why} The work has not been started.`);
    this.holder = holder;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LockTimeoutError,
    "coordination.LockTimeoutError",
  );
}

/**
 * This node could not renew its lease in time, so another node may hold the lock now. Your function may have done some or
 * all of its work.
 * - May have happened: yes
 * - What to do: Stop working when the lock's `signal` aborts. Acquire the lock again and check which work was completed
 *   before you repeat any of it.
 */
export class LockLostError extends Error {
  readonly code = "COORDINATION_LOCK_LOST";
  override readonly name = "LockLostError";
  readonly mayCommit = true;
  readonly token: number;
  constructor(lock: string, token: number, options?: ErrorOptions) {
    super(
      `The lock ${lock} (token ${token}) may have been granted to another node: the lease was not renewed in time. Stop, check what has been done, and acquire the lock again.`,
      options,
    );
    this.token = token;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(LockLostError, "coordination.LockLostError");
}

/**
 * A write was rejected because its fencing token is out of date: the lock is no longer held with this token.
 * - May have happened: no
 * - What to do: Stop the work that the lock protects, then acquire the lock again to get a new fencing token.
 */
export class StaleTokenError extends Error {
  readonly code = "COORDINATION_STALE_TOKEN";
  override readonly name = "StaleTokenError";
  readonly mayCommit = false;
  constructor(token: number, latest?: number) {
    const later =
      latest === undefined
        ? "The lock is no longer held with this token"
        : `A later holder had token ${latest}`;
    super(`Token ${token} is out of date. ${later}: stop, and acquire the lock again.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StaleTokenError,
    "coordination.StaleTokenError",
  );
}

/**
 * The file does not have the revision that the call expected.
 * - May have happened: no
 * - What to do: Read the file again and decide whether your change still applies.
 */
export class ConflictError extends Error {
  readonly code = "COORDINATION_CONFLICT";
  override readonly name = "ConflictError";
  readonly mayCommit = false;
  /** The file's revision; 0 if it does not exist. */
  readonly revision: number;
  constructor(path: string, expected: number | undefined, revision: number) {
    const is = revision === 0 ? "does not exist" : `has revision ${revision}`;
    super(
      `${path} ${is}, not ${expected}. Read the file again, and decide whether the change still applies.`,
    );
    this.revision = revision;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ConflictError, "coordination.ConflictError");
}

/**
 * The file cannot be removed because it has children, or because it is the root.
 * - May have happened: no
 * - What to do: Remove the file's children before you remove the file itself.
 */
export class NotEmptyError extends Error {
  readonly code = "COORDINATION_NOT_EMPTY";
  override readonly name = "NotEmptyError";
  readonly mayCommit = false;
  constructor(path: string) {
    super(path === "/" ? "The root cannot be removed." : `${path} has children: remove them first.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NotEmptyError, "coordination.NotEmptyError");
}

/**
 * The write conflicts with an ephemeral file. An ephemeral file belongs to the session that created it and cannot have
 * children. An existing file cannot be changed from ephemeral to permanent or vice versa.
 * - May have happened: no
 * - What to do: Choose another path, or remove the existing file first.
 */
export class EphemeralError extends Error {
  readonly code = "COORDINATION_EPHEMERAL";
  override readonly name = "EphemeralError";
  readonly mayCommit = false;
  constructor(path: string) {
    super(
      `The write to ${path} conflicts with an ephemeral file. An ephemeral file belongs to one session and cannot have children, and a file cannot switch between ephemeral and permanent. Choose another path, or remove the file first.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    EphemeralError,
    "coordination.EphemeralError",
  );
}

/**
 * The file's ACL does not grant this node the required permission.
 * - May have happened: no
 * - What to do: Add the node to the file's ACL. The error's `path` and `right` fields identify the file and the missing permission.
 */
export class DeniedError extends Error {
  readonly code = "COORDINATION_DENIED";
  override readonly name = "DeniedError";
  readonly mayCommit = false;
  /** The missing right: `read`, `write`, or `change`, the right to change the ACL. */
  readonly right: string;
  readonly path: string;
  constructor(right: string, path: string) {
    const what = right === "change" ? "change the rights of" : right;
    super(
      `This node may not ${what} ${path}. Add its name to the list in the file's ACL: see docs/rights.md of @coterie/coordination.`,
    );
    this.right = right;
    this.path = path;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(DeniedError, "coordination.DeniedError");
}

/**
 * A limit on files, sessions, lock requests or cached folders has been reached.
 * - May have happened: no
 * - What to do: Remove files, release locks or close caches that you no longer need.
 */
export class FullError extends Error {
  readonly code = "COORDINATION_FULL";
  override readonly name = "FullError";
  readonly mayCommit = false;
  constructor(what: string) {
    super(`A limit has been reached: ${what}. See "Limits" in docs/reference.md of @coterie/coordination.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(FullError, "coordination.FullError");
}

/**
 * The watch cannot resume, because the changes after its revision are no longer stored, or a restore has lost that revision.
 * - May have happened: no
 * - What to do: Read the watched files again and start a new watch from their current revisions.
 */
export class WatchBehindError extends Error {
  readonly code = "COORDINATION_WATCH_BEHIND";
  override readonly name = "WatchBehindError";
  readonly mayCommit = false;
  constructor(path: string, from: number, forgotten: number) {
    super(
      `Changes of ${path} after revision ${from} are no longer stored, or were lost in a restore: a watch can start after revision ${forgotten}. Read the files again, and watch from their revisions.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    WatchBehindError,
    "coordination.WatchBehindError",
  );
}

/** The error for a change of files that the group refused. */
export function refusalOf({ path, expected, holding }: Target, result: Result): Error {
  const refusal = "refused" in result ? result : undefined;
  switch (refusal?.refused) {
    case "denied":
      return new DeniedError(refusal.right, refusal.path);
    case "lock":
      return new StaleTokenError(holding!.token);
    case "shared":
      return new OptionError(
        `holding cannot protect ${path}, because the lock ${holding!.name} admits several holders, which share one token. Use an exclusive lock, or pass ifRevision instead.`,
      );
    case "has-children":
      return new NotEmptyError(path);
    case "conflict":
      return new ConflictError(path, expected, refusal.revision);
    case "ephemeral":
      return new EphemeralError(refusal.path);
    default:
      return new FullError("there is no room for more files");
  }
}
