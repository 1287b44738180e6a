import { classSharer } from "@coterie/host";
import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";

const share = /* @__PURE__ */ classSharer("raft", "RAFT_");

// The errors of a replicated log with a leader, with Raft's codes.
const errors: ProtocolErrors<"RAFT"> = protocolErrors("RAFT");

export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(InvariantError, "Invariant");
}
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(OptionError, "Option");
}
export class TimeoutError extends errors.TimeoutError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(TimeoutError, "Timeout");
}
export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(StaleError, "Stale");
}
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(BusyError, "Busy");
}
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(CommandTooLargeError, "CommandTooLarge");
}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(OutcomeUnknownError, "OutcomeUnknown");
}
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(StateMachineError, "StateMachine");
}
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(MembersBehindError, "MembersBehind");
}
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(DivergedError, "Diverged");
}
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(StoppedError, "Stopped");
}
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(GroupStateError, "GroupState");
}
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(WitnessError, "Witness");
}
export class FirstMembersError extends errors.FirstMembersError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(FirstMembersError, "FirstMembers");
}
export class LostDiskError extends errors.LostDiskError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(LostDiskError, "LostDisk");
}
export class NotLeaderError extends errors.NotLeaderError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(NotLeaderError, "NotLeader");
}
export class MembersChangeError extends errors.MembersChangeError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(MembersChangeError, "MembersChange");
}
export class TransferFailedError extends errors.TransferFailedError {
  static override readonly shared?: unknown = /* @__PURE__ */ share(TransferFailedError, "TransferFailed");
}
