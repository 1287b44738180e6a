import { shareOldClass } from "@coterie/host";
import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";

// The errors of a replicated log with a leader, with Raft's codes.
const errors: ProtocolErrors<"RAFT"> = protocolErrors("RAFT");

export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    InvariantError,
    "raft.InvariantError",
    "RAFT_INVARIANT",
  );
}
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    OptionError,
    "raft.OptionError",
    "RAFT_OPTION",
  );
}
export class TimeoutError extends errors.TimeoutError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    TimeoutError,
    "raft.TimeoutError",
    "RAFT_TIMEOUT",
  );
}
export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StaleError,
    "raft.StaleError",
    "RAFT_STALE",
  );
}
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    BusyError,
    "raft.BusyError",
    "RAFT_BUSY",
  );
}
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    CommandTooLargeError,
    "raft.CommandTooLargeError",
    "RAFT_COMMAND_TOO_LARGE",
  );
}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    OutcomeUnknownError,
    "raft.OutcomeUnknownError",
    "RAFT_OUTCOME_UNKNOWN",
  );
}
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StateMachineError,
    "raft.StateMachineError",
    "RAFT_STATE_MACHINE",
  );
}
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    MembersBehindError,
    "raft.MembersBehindError",
    "RAFT_MEMBERS_BEHIND",
  );
}
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    DivergedError,
    "raft.DivergedError",
    "RAFT_DIVERGED",
  );
}
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StoppedError,
    "raft.StoppedError",
    "RAFT_STOPPED",
  );
}
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    GroupStateError,
    "raft.GroupStateError",
    "RAFT_GROUP_STATE",
  );
}
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    WitnessError,
    "raft.WitnessError",
    "RAFT_WITNESS",
  );
}
export class FirstMembersError extends errors.FirstMembersError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    FirstMembersError,
    "raft.FirstMembersError",
    "RAFT_FIRST_MEMBERS",
  );
}
export class LostDiskError extends errors.LostDiskError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    LostDiskError,
    "raft.LostDiskError",
    "RAFT_LOST_DISK",
  );
}
export class NotLeaderError extends errors.NotLeaderError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    NotLeaderError,
    "raft.NotLeaderError",
    "RAFT_NOT_LEADER",
  );
}
export class MembersChangeError extends errors.MembersChangeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    MembersChangeError,
    "raft.MembersChangeError",
    "RAFT_MEMBERS_CHANGE",
  );
}
export class TransferFailedError extends errors.TransferFailedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    TransferFailedError,
    "raft.TransferFailedError",
    "RAFT_TRANSFER_FAILED",
  );
}
