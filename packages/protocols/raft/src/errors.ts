import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";
import { shareClass } from "@coterie/options";

// The errors of a replicated log with a leader, with Raft's codes.
const errors: ProtocolErrors<"RAFT"> = protocolErrors("RAFT");

/**
 * A safety check failed on this member, which has stopped. The cause is a bug, or a disk that lost data after a successful fsync.
 * - May have happened: not applicable
 * - What to do: Replace the node, keep its data folder for analysis, and report the bug.
 */
export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvariantError,
    "raft.InvariantError",
  );
}

/**
 * An option or argument is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(OptionError, "raft.OptionError");
}

/**
 * A write or read did not complete in time, usually because there is no leader or a majority of the voters is unreachable.
 * - May have happened: check `mayCommit`
 * - What to do: If `mayCommit` is false, retry. If it is true, the write may still be committed: retry only if the write is
 *   idempotent, or if it uses an id or a session for deduplication.
 */
export class TimeoutError extends errors.TimeoutError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(TimeoutError, "raft.TimeoutError");
}

/**
 * This member could not confirm that its state is as recent as `maxStalenessMs` requires, or it has not joined the group.
 * - May have happened: no
 * - What to do: Retry, raise `maxStalenessMs`, or read from the member named in `leader`.
 */
export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StaleError, "raft.StaleError");
}

/**
 * The group is overloaded: too many calls are pending on this member, or calls run out of time while they wait for their turn.
 * - May have happened: no
 * - What to do: Wait for earlier calls to complete, then retry.
 */
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(BusyError, "raft.BusyError");
}

/**
 * The write is larger than `commandBytesMax`.
 * - May have happened: no
 * - What to do: Split the write into smaller ones, or store the data elsewhere and write only a reference to it. If you
 *   create the log yourself, you can
 *   also raise `commandBytesMax` on all nodes. With `openCluster`, the limit is fixed.
 */
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CommandTooLargeError,
    "raft.CommandTooLargeError",
  );
}

/**
 * This member caught up from a snapshot while the write was pending, so it cannot tell whether the write was committed.
 * - May have happened: yes
 * - What to do: Read the state to find out whether the write was committed, or retry with an id or a session so that a
 *   duplicate is detected.
 */
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutcomeUnknownError,
    "raft.OutcomeUnknownError",
  );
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
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StateMachineError,
    "raft.StateMachineError",
  );
}

/**
 * The command requires a newer version of the state machine, but some members do not run that version or did not respond.
 * - May have happened: no
 * - What to do: Upgrade or start the nodes listed in `members`. If the message names the cluster version, raise it. Then retry.
 */
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersBehindError,
    "raft.MembersBehindError",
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
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(DivergedError, "raft.DivergedError");
}

/**
 * The member was closed or failed before the call completed. In case of a failure, `cause` contains the reason.
 * - May have happened: check `mayCommit`
 * - What to do: Restart the node, or send the call to another node. If `mayCommit` is true, retry only if the write is idempotent.
 */
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StoppedError, "raft.StoppedError");
}

/**
 * The group cannot be opened, because the data in its folder is incomplete or does not match the options.
 * - May have happened: not applicable
 * - What to do: Check the data folder and the options, as the message describes. If data is missing and the other members
 *   have a leader without this node, move the folder aside and let the node catch up.
 */
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    GroupStateError,
    "raft.GroupStateError",
  );
}

/**
 * This member is a witness: it votes, but it has no state and cannot serve reads or writes.
 * - May have happened: no
 * - What to do: Send the call to another member, such as the one named in `leader`.
 */
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(WitnessError, "raft.WitnessError");
}

/**
 * Members of one group were bootstrapped with different `voters`, `witness`, `commitQuorum` or `weights`, so they would
 * count votes differently. Or a founder has lost its disk and has begun the group a second time.
 * The node has stopped; if several groups share the host, only this group has stopped.
 * - May have happened: not applicable
 * - What to do: Keep the data folder of the node that holds your data. Start the other nodes with empty data folders and `voters: []`,
 *   then add them with `addVoter`.
 */
export class FirstMembersError extends errors.FirstMembersError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    FirstMembersError,
    "raft.FirstMembersError",
  );
}

/**
 * A voter has started with an empty data folder. It has lost its earlier votes and acknowledgements, so it does not count until it
 * has caught up. The leader then gives it the vote back.
 * - May have happened: not applicable
 * - What to do: Keep the other voters running, and replace no other folder until `status().lostDiskSeenBy` is gone.
 */
export class LostDiskError extends errors.LostDiskError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(LostDiskError, "raft.LostDiskError");
}

/**
 * Only the leader can perform this operation, and this member is not the leader.
 * - May have happened: no
 * - What to do: Repeat the call on the member named in `leader`. If `leader` is `null`, wait until a leader is elected.
 */
export class NotLeaderError extends errors.NotLeaderError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NotLeaderError,
    "raft.NotLeaderError",
  );
}

/**
 * A membership change was rejected, or the leader lost its leadership during the change. `reason` identifies the cause.
 * - May have happened: check `mayCommit`
 * - What to do: Follow the advice in the message. If `mayCommit` is true, check the current members before you retry.
 */
export class MembersChangeError extends errors.MembersChangeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersChangeError,
    "raft.MembersChangeError",
  );
}

/**
 * Leadership was not transferred. `reason` identifies the cause.
 * - May have happened: no
 * - What to do: Make sure that the target node is a running voter, then retry. Alternatively, transfer leadership to a different node.
 */
export class TransferFailedError extends errors.TransferFailedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TransferFailedError,
    "raft.TransferFailedError",
  );
}
