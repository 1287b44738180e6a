import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";

// The errors of a replicated log with a leader, with Paxos' codes.
const errors: ProtocolErrors<"PAXOS"> = protocolErrors("PAXOS");

export class InvariantError extends errors.InvariantError {}
export class OptionError extends errors.OptionError {}
export class TimeoutError extends errors.TimeoutError {}
export class StaleError extends errors.StaleError {}
export class BusyError extends errors.BusyError {}
export class CommandTooLargeError extends errors.CommandTooLargeError {}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {}
export class StateMachineError extends errors.StateMachineError {}
export class MembersBehindError extends errors.MembersBehindError {}
export class DivergedError extends errors.DivergedError {}
export class StoppedError extends errors.StoppedError {}
export class GroupStateError extends errors.GroupStateError {}
export class WitnessError extends errors.WitnessError {}
export class FirstMembersError extends errors.FirstMembersError {}
export class LostDiskError extends errors.LostDiskError {}
export class NotLeaderError extends errors.NotLeaderError {}
export class MembersChangeError extends errors.MembersChangeError {}
export class TransferFailedError extends errors.TransferFailedError {}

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
}
