import * as kit from "@coterie/host";

// The errors of any replicated log. Each protocol extends these classes with its own codes and passes them in with its
// `Protocol`, so that users can catch the classes that the protocol's package exports.

/** A safety property is violated on this member: there is a bug, or the disk has lost synced data. */
export class InvariantError extends kit.InvariantError {
  override readonly code: string = "LOG_INVARIANT";
  constructor(what: string) {
    super(`Invariant broken: ${what}. This member has stopped; keep its folder and replace the node.`);
  }
}

/** An option or argument is out of range. The call had no effect. */
export class OptionError extends kit.OptionError {
  override readonly code: string = "LOG_OPTION";
  override readonly name: string = "OptionError";
}

/** If a disk sync takes at least this long, a `TimeoutError` mentions the slow disk as a possible cause. */
const slowSyncMs = 250;

/** A proposal or read did not complete in time. */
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
}

/** This member does not know whether its state is fresh enough, and no leader responded in time. The read had no effect. */
export class StaleError extends Error {
  readonly code: string = "LOG_STALE";
  override readonly name = "StaleError";
  readonly mayCommit = false;
  /** How stale this member's state may be, in milliseconds; Infinity if the member has never heard from a leader. */
  readonly stalenessMs: number;
  /** The leader, as far as this member knows. */
  readonly leader: string | null;
  constructor(stalenessMs: number, maxStalenessMs: number, leader: string | null) {
    const may = Number.isFinite(stalenessMs) ? `${Math.ceil(stalenessMs)} ms` : "any time";
    super(
      `This member may be ${may} behind, and the read allows ${maxStalenessMs} ms. Wait longer, allow more, or ask another member${leader === null ? "" : `, for instance the leader, ${leader}`}.`,
    );
    this.stalenessMs = stalenessMs;
    this.leader = leader;
  }
}

/** Too many calls are pending on this member. The call had no effect. */
export class BusyError extends kit.BusyError {
  override readonly code: string = "LOG_BUSY";
  declare readonly mayCommit: false;
  constructor(what: string) {
    super(`${what} Wait for answers to earlier proposals and retry.`);
  }
}

/** The command is larger than the group accepts. The command had no effect. */
export class CommandTooLargeError extends Error {
  readonly code: string = "LOG_COMMAND_TOO_LARGE";
  override readonly name = "CommandTooLargeError";
  readonly mayCommit = false;
  constructor(bytes: number, bytesMax: number) {
    super(
      `A command of ${bytes} bytes is over the limit of ${bytesMax}. Split it, or raise commandBytesMax on all nodes.`,
    );
  }
}

/**
 * A snapshot has replaced the part of the log that may have contained the proposal, so this member does not know whether the
 * proposal was committed.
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
}

/** An error that concerns a single group: this member of the group has stopped, and everything else on the host continues. */
export abstract class GroupError extends Error {}

/**
 * The group's state machine threw an error, which stops this member. Every member that applies the same entry will also throw,
 * so the state machine has to be fixed. The entry is applied again at the next start.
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
    const why = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause);
    super(
      `The state machine of group ${group} threw while it ${doing} entry ${index} of term ${term}: ${why}. This member of the group has stopped. Fix the state machine in the same way on every member, and restart. The log continues from there. See "When it throws" in docs/state-machines.md of @coterie/raft.`,
      { cause },
    );
    this.group = group;
    this.index = index;
    this.term = term;
  }
}

/** The command needs a newer version of the state machine than some members have. The command had no effect. */
export class MembersBehindError extends Error {
  readonly code: string = "LOG_MEMBERS_BEHIND";
  override readonly name = "MembersBehindError";
  readonly mayCommit = false;
  /** The members that cannot apply the command, or have not confirmed that they can. */
  readonly members: readonly string[];
  constructor(version: number, members: readonly string[]) {
    super(
      `The command needs a state machine of version ${version}, and ${members.join(", ")} cannot apply it, or did not answer in time. Upgrade every member first, and the nodes without a vote.`,
    );
    this.members = members;
  }
}

/**
 * This member's state differs from most members' states after the same entry. Its state machine depends on more than the
 * commands, or its memory or disk is faulty.
 */
export class DivergedError extends GroupError {
  readonly code: string = "LOG_DIVERGED";
  override readonly name = "DivergedError";
  readonly index: number;
  constructor(group: string, index: number, others: readonly string[]) {
    super(
      `The state of group ${group} on this member differs after entry ${index} from that of ${others.join(", ")}. This member of the group has stopped: wipe its folder, so that it receives the data of the others.`,
    );
    this.index = index;
  }
}

/** The member was closed or has failed before the result was known. */
export class StoppedError extends kit.StoppedError {
  override readonly code: string = "LOG_STOPPED";
  constructor(mayCommit: boolean, options?: ErrorOptions) {
    const { cause } = options ?? {};
    super(`This member of the group has stopped${cause instanceof Error ? `: ${cause.message}` : "."}`, {
      ...options,
      mayCommit,
    });
  }
}

/** A group's journal and snapshots do not match, or belong to another group. */
export class GroupStateError extends Error {
  readonly code: string = "LOG_GROUP_STATE";
  override readonly name = "GroupStateError";
}

/** This member is a witness: it votes, but has no state for reads and results. The call had no effect. */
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
}

/** The member that handles this node's requests has refused the command. The command had no effect. */
export class MemberRefusedError extends Error {
  readonly code = "LOG_MEMBER_REFUSED";
  override readonly name = "MemberRefusedError";
  readonly mayCommit = false;
  /** The code of the member's own error. */
  readonly reason: string;
  constructor(member: string, reason: string, message: string) {
    super(`${member} has refused it: ${message}`);
    this.reason = reason;
  }
}
