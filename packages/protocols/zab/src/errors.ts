import { shareOldClass } from "@coterie/host";
import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";

// The errors of a replicated log with a leader, with Zab's codes.
const errors: ProtocolErrors<"ZAB"> = protocolErrors("ZAB");

export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    InvariantError,
    "zab.InvariantError",
    "ZAB_INVARIANT",
  );
}
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    OptionError,
    "zab.OptionError",
    "ZAB_OPTION",
  );
}
export class TimeoutError extends errors.TimeoutError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    TimeoutError,
    "zab.TimeoutError",
    "ZAB_TIMEOUT",
  );
}
export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StaleError,
    "zab.StaleError",
    "ZAB_STALE",
  );
}
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    BusyError,
    "zab.BusyError",
    "ZAB_BUSY",
  );
}
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    CommandTooLargeError,
    "zab.CommandTooLargeError",
    "ZAB_COMMAND_TOO_LARGE",
  );
}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    OutcomeUnknownError,
    "zab.OutcomeUnknownError",
    "ZAB_OUTCOME_UNKNOWN",
  );
}
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StateMachineError,
    "zab.StateMachineError",
    "ZAB_STATE_MACHINE",
  );
}
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    MembersBehindError,
    "zab.MembersBehindError",
    "ZAB_MEMBERS_BEHIND",
  );
}
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    DivergedError,
    "zab.DivergedError",
    "ZAB_DIVERGED",
  );
}
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StoppedError,
    "zab.StoppedError",
    "ZAB_STOPPED",
  );
}
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    GroupStateError,
    "zab.GroupStateError",
    "ZAB_GROUP_STATE",
  );
}
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    WitnessError,
    "zab.WitnessError",
    "ZAB_WITNESS",
  );
}
export class FirstMembersError extends errors.FirstMembersError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    FirstMembersError,
    "zab.FirstMembersError",
    "ZAB_FIRST_MEMBERS",
  );
}
export class LostDiskError extends errors.LostDiskError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    LostDiskError,
    "zab.LostDiskError",
    "ZAB_LOST_DISK",
  );
}
export class NotLeaderError extends errors.NotLeaderError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    NotLeaderError,
    "zab.NotLeaderError",
    "ZAB_NOT_LEADER",
  );
}
export class MembersChangeError extends errors.MembersChangeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    MembersChangeError,
    "zab.MembersChangeError",
    "ZAB_MEMBERS_CHANGE",
  );
}
export class TransferFailedError extends errors.TransferFailedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    TransferFailedError,
    "zab.TransferFailedError",
    "ZAB_TRANSFER_FAILED",
  );
}
