import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";
import { shareClass } from "@coterie/options";

// The errors of a replicated log with a leader, with Zab's codes.
const errors: ProtocolErrors<"ZAB"> = protocolErrors("ZAB");

export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvariantError,
    "zab.InvariantError",
  );
}
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(OptionError, "zab.OptionError");
}
export class TimeoutError extends errors.TimeoutError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(TimeoutError, "zab.TimeoutError");
}
export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StaleError, "zab.StaleError");
}
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(BusyError, "zab.BusyError");
}
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CommandTooLargeError,
    "zab.CommandTooLargeError",
  );
}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutcomeUnknownError,
    "zab.OutcomeUnknownError",
  );
}
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StateMachineError,
    "zab.StateMachineError",
  );
}
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersBehindError,
    "zab.MembersBehindError",
  );
}
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(DivergedError, "zab.DivergedError");
}
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StoppedError, "zab.StoppedError");
}
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    GroupStateError,
    "zab.GroupStateError",
  );
}
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(WitnessError, "zab.WitnessError");
}
export class FirstMembersError extends errors.FirstMembersError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    FirstMembersError,
    "zab.FirstMembersError",
  );
}
export class LostDiskError extends errors.LostDiskError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(LostDiskError, "zab.LostDiskError");
}
export class NotLeaderError extends errors.NotLeaderError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NotLeaderError,
    "zab.NotLeaderError",
  );
}
export class MembersChangeError extends errors.MembersChangeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersChangeError,
    "zab.MembersChangeError",
  );
}
export class TransferFailedError extends errors.TransferFailedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TransferFailedError,
    "zab.TransferFailedError",
  );
}
