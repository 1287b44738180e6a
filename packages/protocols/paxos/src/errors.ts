import { shareOldClass } from "@coterie/host";
import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";

// The errors of a replicated log with a leader, with Paxos' codes.
const errors: ProtocolErrors<"PAXOS"> = protocolErrors("PAXOS");

export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    InvariantError,
    "paxos.InvariantError",
    "PAXOS_INVARIANT",
  );
}
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    OptionError,
    "paxos.OptionError",
    "PAXOS_OPTION",
  );
}
export class TimeoutError extends errors.TimeoutError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    TimeoutError,
    "paxos.TimeoutError",
    "PAXOS_TIMEOUT",
  );
}
export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StaleError,
    "paxos.StaleError",
    "PAXOS_STALE",
  );
}
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    BusyError,
    "paxos.BusyError",
    "PAXOS_BUSY",
  );
}
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    CommandTooLargeError,
    "paxos.CommandTooLargeError",
    "PAXOS_COMMAND_TOO_LARGE",
  );
}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    OutcomeUnknownError,
    "paxos.OutcomeUnknownError",
    "PAXOS_OUTCOME_UNKNOWN",
  );
}
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StateMachineError,
    "paxos.StateMachineError",
    "PAXOS_STATE_MACHINE",
  );
}
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    MembersBehindError,
    "paxos.MembersBehindError",
    "PAXOS_MEMBERS_BEHIND",
  );
}
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    DivergedError,
    "paxos.DivergedError",
    "PAXOS_DIVERGED",
  );
}
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    StoppedError,
    "paxos.StoppedError",
    "PAXOS_STOPPED",
  );
}
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    GroupStateError,
    "paxos.GroupStateError",
    "PAXOS_GROUP_STATE",
  );
}
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    WitnessError,
    "paxos.WitnessError",
    "PAXOS_WITNESS",
  );
}
export class FirstMembersError extends errors.FirstMembersError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    FirstMembersError,
    "paxos.FirstMembersError",
    "PAXOS_FIRST_MEMBERS",
  );
}
export class LostDiskError extends errors.LostDiskError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    LostDiskError,
    "paxos.LostDiskError",
    "PAXOS_LOST_DISK",
  );
}
export class NotLeaderError extends errors.NotLeaderError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    NotLeaderError,
    "paxos.NotLeaderError",
    "PAXOS_NOT_LEADER",
  );
}
export class MembersChangeError extends errors.MembersChangeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    MembersChangeError,
    "paxos.MembersChangeError",
    "PAXOS_MEMBERS_CHANGE",
  );
}
export class TransferFailedError extends errors.TransferFailedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    TransferFailedError,
    "paxos.TransferFailedError",
    "PAXOS_TRANSFER_FAILED",
  );
}

/**
 * The value is too large for `createSynod`.
 * - May have happened: no
 * - What to do: Store the value elsewhere, and propose a reference to it.
 */
export class ValueTooLargeError extends Error {
  readonly code = "PAXOS_VALUE_TOO_LARGE";
  override readonly name = "ValueTooLargeError";
  readonly mayCommit = false;
  constructor(bytes: number, bytesMax: number) {
    super(
      `A value of ${bytes} bytes is over the limit of ${bytesMax}. Store it elsewhere, and propose a reference to it.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareOldClass(
    ValueTooLargeError,
    "paxos.ValueTooLargeError",
    "PAXOS_VALUE_TOO_LARGE",
  );
}
