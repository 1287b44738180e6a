import * as kit from "@coterie/node-kit";
import { isError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";

// The errors of any replicated log. Each protocol extends these classes with its own codes and passes them in with its
// `Protocol`, so that users can catch the classes that the protocol's package exports.

/**
 * A safety check failed on this member, which has stopped. The cause is a bug, or a disk that lost data after a successful fsync.
 * - May have happened: not applicable
 * - What to do: Replace the node, keep its data folder for analysis, and report the bug.
 */
export class InvariantError extends kit.InvariantError {
  override readonly code: string = "LOG_INVARIANT";
  constructor(what: string) {
    super(`Invariant broken: ${what}. This member has stopped; keep its folder and replace the node.`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvariantError,
    "log-engine.InvariantError",
  );
}

/**
 * An option or argument is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class OptionError extends kit.OptionError {
  override readonly code: string = "LOG_OPTION";
  override readonly name: string = "OptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OptionError,
    "log-engine.OptionError",
  );
}

/** If a disk sync takes at least this long, a `TimeoutError` mentions the slow disk as a possible cause. */
const slowSyncMs = 250;

/**
 * A write or read did not complete in time, usually because there is no leader or a majority of the voters is unreachable.
 * - May have happened: check `mayCommit`
 * - What to do: If `mayCommit` is false, retry. If it is true, the write may still be committed: retry only if the write is
 *   idempotent, or if it uses an id or a session for deduplication.
 */
export class TimeoutError extends kit.TimeoutError {
  override readonly code: string = "LOG_TIMEOUT";
  /** The leader at that time, as far as this node knew. */
  readonly leader: string | null;
  /** `syncMs`: how long a write takes on this member's disk. */
  constructor(what: string, timeoutMs: number, leader: string | null, mayCommit: boolean, syncMs = 0) {
    const outcome = mayCommit
      ? "It may still be committed. To avoid applying it twice, retry with the same id or through a session."
      : "It has no effect: retry it.";
    const leadership =
      leader === null
        ? "No leader was known: is a majority of the voters up, and this node still one of the members?"
        : `The leader was ${leader}.`;
    const disk =
      syncMs >= slowSyncMs
        ? `This member's disk is slow: a write takes ${Math.round(syncMs)} ms to be durable. `
        : "";
    super(`${what} was not answered within ${Math.round(timeoutMs)} ms. ${leadership} ${disk}${outcome}`, {
      mayCommit,
    });
    this.leader = leader;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TimeoutError,
    "log-engine.TimeoutError",
  );
}

/**
 * This member could not confirm that its state is as recent as `maxStalenessMs` requires, or it has not joined the group.
 * - May have happened: no
 * - What to do: Retry, raise `maxStalenessMs`, or read from the member named in `leader`.
 */
export class StaleError extends Error {
  readonly code: string = "LOG_STALE";
  override readonly name = "StaleError";
  readonly mayCommit = false;
  /** How stale this member's state may be, in milliseconds; Infinity if the member has never heard from a leader. */
  readonly stalenessMs: number;
  /** The leader, as far as this member knows. */
  readonly leader: string | null;
  constructor(stalenessMs: number, maxStalenessMs: number, leader: string | null) {
    const may = Number.isFinite(stalenessMs) ? `${Math.ceil(stalenessMs)} ms` : "arbitrarily far";
    super(
      `This member may be ${may} behind, and the read allows ${maxStalenessMs} ms. Wait longer, raise maxStalenessMs, or ask another member${leader === null ? "" : `, for instance the leader, ${leader}`}.`,
    );
    this.stalenessMs = stalenessMs;
    this.leader = leader;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(StaleError, "log-engine.StaleError");
}

/**
 * The group is overloaded: too many calls are pending on this member, or calls run out of time while they wait for their turn.
 * - May have happened: no
 * - What to do: Wait for earlier calls to complete, then retry.
 */
export class BusyError extends kit.BusyError {
  override readonly code: string = "LOG_BUSY";
  declare readonly mayCommit: false;
  constructor(what: string) {
    super(`${what} Wait for earlier calls to complete, then retry.`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(BusyError, "log-engine.BusyError");
}

/**
 * The write is larger than `commandBytesMax`.
 * - May have happened: no
 * - What to do: Split the write into smaller ones, or store the data elsewhere and write only a reference to it. If you
 *   create the log yourself, you can
 *   also raise `commandBytesMax` on all nodes. With `openCluster`, the limit is fixed.
 */
export class CommandTooLargeError extends Error {
  readonly code: string = "LOG_COMMAND_TOO_LARGE";
  override readonly name = "CommandTooLargeError";
  readonly mayCommit = false;
  constructor(bytes: number, bytesMax: number) {
    super(
      `A command of ${bytes} bytes is over the limit of ${bytesMax}. Split it, or store the data elsewhere and write a reference to it. If you create the log yourself, you can also raise commandBytesMax on all nodes.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CommandTooLargeError,
    "log-engine.CommandTooLargeError",
  );
}

/**
 * This member caught up from a snapshot while the write was pending, so it cannot tell whether the write was committed.
 * - May have happened: yes
 * - What to do: Read the state to find out whether the write was committed, or retry with an id or a session so that a
 *   duplicate is detected.
 */
export class OutcomeUnknownError extends Error {
  readonly code: string = "LOG_OUTCOME_UNKNOWN";
  override readonly name = "OutcomeUnknownError";
  readonly mayCommit = true;
  constructor() {
    super(
      "This member has received a snapshot, which may or may not include the proposal. Propose through a session to retry safely.",
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutcomeUnknownError,
    "log-engine.OutcomeUnknownError",
  );
}

/** An error that concerns a single group: this member of the group has stopped, and everything else on the host continues. */
export abstract class GroupError extends Error {
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(GroupError, "log-engine.GroupError");
}

const diskCodes = /^(DISK_\w+|FILE_NOT_FOUND|JOURNAL_FAILED|EIO|ENOSPC|EDQUOT|EROFS|EMFILE|ENFILE)$/;
const causesMax = 8;

/** Whether the error or one of its causes comes from the storage or from the file system. */
function isDiskFailure(error: unknown, depth = 0): boolean {
  if (!isError(error) || depth > causesMax) return false;
  const { code, syscall, path } = error as Error & Partial<Record<"code" | "syscall" | "path", unknown>>;
  if (typeof code === "string" && diskCodes.test(code)) return true;
  return (syscall !== undefined && path !== undefined) || isDiskFailure(error.cause, depth + 1);
}

/**
 * The state machine threw an error, which stopped this member. If the error occurred while a command was being applied,
 * that command is already committed. Unless the disk has caused the error, every member that applies the command fails in the
 * same way.
 * - May have happened: yes
 * - What to do: Fix the state machine on all members and restart them. The members reapply the failed command when they
 *   restart, so do not propose it a second time. If the message names a problem with the disk, fix only that, and restart
 *   this member.
 */
export class StateMachineError extends GroupError {
  readonly code: string = "LOG_STATE_MACHINE";
  override readonly name = "StateMachineError";
  readonly group: string;
  /** The index of the entry that was being applied; for a snapshot, the index of its last entry. */
  readonly index: number;
  readonly term: number;
  constructor(
    group: string,
    doing: string,
    { index, term }: { index: number; term: number },
    cause: unknown,
  ) {
    const why = isError(cause) ? `${cause.name}: ${cause.message}` : String(cause);
    const advice = isDiskFailure(cause)
      ? "Fix the problem with the disk or the file on this node, and restart the node. The log continues from there."
      : 'Fix the state machine in the same way on every member, and restart. The log continues from there. See "When apply throws" in docs/state-machines.md of @coterie/raft. If this release has changed the initial state: members restore the stored state, also before they replay the log. So its fields keep their earlier types, and a class must add new fields in restore. See docs/changing.md.';
    super(
      `The state machine of group ${group} threw while it ${doing} entry ${index} of term ${term}: ${why}. This member of the group has stopped. ${advice}`,
      { cause },
    );
    this.group = group;
    this.index = index;
    this.term = term;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StateMachineError,
    "log-engine.StateMachineError",
  );
}

/**
 * The command requires a newer version of the state machine, but some members do not run that version or did not respond.
 * - May have happened: no
 * - What to do: Upgrade or start the nodes listed in `members`. If the message names the cluster version, raise it. Then retry.
 */
export class MembersBehindError extends Error {
  readonly code: string = "LOG_MEMBERS_BEHIND";
  override readonly name = "MembersBehindError";
  readonly mayCommit = false;
  /** The members that cannot apply the command, or have not confirmed that they can. */
  readonly members: readonly string[];
  constructor(version: number, members: readonly string[], message?: string) {
    super(
      message ??
        `The command needs a state machine of version ${version}, and ${members.join(", ")} cannot apply it, or did not answer in time. Upgrade all nodes first, including those without a vote.`,
    );
    this.members = members;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersBehindError,
    "log-engine.MembersBehindError",
  );
}

/**
 * This member's state differs from that of other members, so it refuses calls. Either the state machine is not deterministic, or
 * the member's memory or disk is faulty. A member of Raft, Paxos or Zab that differs from most voters fetches their state instead,
 * up to three times in an hour. A member also stops with this error if it has committed entries that its leader lacks, as when its
 * folder is from before a `recoverQuorum`.
 * - May have happened: no
 * - What to do: Make sure that the state machine depends only on its commands. If no state has a majority, call `chooseState` on
 *   the member with the right one. Keep the folder of a member that has stopped, because it may have the only copy of acknowledged
 *   writes.
 */
export class DivergedError extends GroupError {
  readonly code: string = "LOG_DIVERGED";
  override readonly name = "DivergedError";
  readonly mayCommit = false;
  readonly index: number;
  constructor(group: string, index: number, others: readonly string[], text?: string) {
    super(
      text ??
        `The state of group ${group} on this member differs after entry ${index} from that of ${others.join(", ")}. This member of the group has stopped. Keep its folder, which may have the only copy of acknowledged writes. If the others have the data that you need, move the folder aside and add the node again.`,
    );
    this.index = index;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DivergedError,
    "log-engine.DivergedError",
  );
}

/**
 * After a restart, the commands in the log have given another state than before, so this member has stopped before it served a
 * call. Usually `apply` was edited, or is not deterministic. Nothing was changed.
 * - May have happened: not applicable
 * - What to do: Let `apply` treat existing commands as before, and add a new command for the new behavior. To go on with the other
 *   state instead, pass `token` as the option `acceptReplay`, or as the environment variable `COTERIE_ACCEPT_REPLAY`.
 */
export class ChangedReplayError extends GroupError {
  readonly code = "LOG_CHANGED_REPLAY";
  override readonly name = "ChangedReplayError";
  /** Accepts this replay in all groups of the host, but no later change. */
  readonly token: string;
  constructor(group: string, index: number, token: string, fields = "") {
    const where = fields === "" ? "" : ` The difference is in ${fields}.`;
    super(
      `The commands of group ${group} up to entry ${index} now give another state than before the restart, which would change acknowledged results.${where} This member has stopped, and its data is unchanged. If you have edited apply, let it treat existing commands as before, and add a new command with a higher version for the new behavior; see docs/changing.md of @coterie/raft. Otherwise, check that apply uses neither Date.now() (use at.time) nor Math.random(), and that no query changes the state. If the other members run this release and have the right state, restart this one with an empty folder. To go on with the new state instead, stop all members, and start each once with the environment variable COTERIE_ACCEPT_REPLAY=${token}, or with that value as the option acceptReplay. It covers all groups of this node. During development, set it to always, or delete the data folder.`,
    );
    this.token = token;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ChangedReplayError,
    "log-engine.ChangedReplayError",
  );
}

/**
 * This member has stopped because its state on disk is damaged, and there is no good copy: the log is no longer complete, and no
 * other member can send a snapshot. The message names the file. Nothing was deleted.
 * - May have happened: not applicable
 * - What to do: Restore the node from a backup.
 */
export class StateCorruptError extends GroupError {
  readonly code = "LOG_STATE_CORRUPT";
  override readonly name = "StateCorruptError";
  constructor(group: string, cause: Error) {
    super(
      `The state of group ${group} cannot be used, and this member has no source for a good copy. Restore the node from a backup. ${cause.message}`,
      { cause },
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StateCorruptError,
    "log-engine.StateCorruptError",
  );
}

/**
 * The member was closed or failed before the call completed. In case of a failure, `cause` contains the reason.
 * - May have happened: check `mayCommit`
 * - What to do: Restart the node, or send the call to another node. If `mayCommit` is true, retry only if the write is idempotent.
 */
export class StoppedError extends kit.StoppedError {
  override readonly code: string = "LOG_STOPPED";
  constructor(mayCommit: boolean, options?: ErrorOptions) {
    const { cause } = options ?? {};
    super(`This member of the group has stopped${isError(cause) ? `: ${cause.message}` : "."}`, {
      ...options,
      mayCommit,
    });
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StoppedError,
    "log-engine.StoppedError",
  );
}

/**
 * The group cannot be opened, because the data in its folder is incomplete or does not match the options.
 * - May have happened: not applicable
 * - What to do: Check the data folder and the options, as the message describes. If data is missing and the other members
 *   have a leader without this node, move the folder aside and let the node catch up.
 */
export class GroupStateError extends Error {
  readonly code: string = "LOG_GROUP_STATE";
  override readonly name = "GroupStateError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    GroupStateError,
    "log-engine.GroupStateError",
  );
}

/**
 * This member is a witness: it votes, but it has no state and cannot serve reads or writes.
 * - May have happened: no
 * - What to do: Send the call to another member, such as the one named in `leader`.
 */
export class WitnessError extends Error {
  readonly code: string = "LOG_WITNESS";
  override readonly name = "WitnessError";
  readonly mayCommit = false;
  /** The leader, as far as this member knows. */
  readonly leader: string | null;
  constructor(what: string, leader: string | null) {
    super(
      `A witness cannot ${what}: it holds no state. Ask another member${leader === null ? "" : `, for instance the leader, ${leader}`}.`,
    );
    this.leader = leader;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(WitnessError, "log-engine.WitnessError");
}

/**
 * This node does not vote, so it forwarded the call to a member. That member rejected the call.
 * - May have happened: check `mayCommit`
 * - What to do: Look up the error code in `reason`, which comes from the member that rejected the call.
 */
export class MemberRefusedError extends Error {
  readonly code = "LOG_MEMBER_REFUSED";
  override readonly name = "MemberRefusedError";
  readonly mayCommit: boolean;
  /** The code of the member's own error. */
  readonly reason: string;
  constructor(member: string, reason: string, message: string, mayCommit = false) {
    super(`${member} rejected the request: ${message}`);
    this.mayCommit = mayCommit;
    this.reason = reason;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MemberRefusedError,
    "log-engine.MemberRefusedError",
  );
}
