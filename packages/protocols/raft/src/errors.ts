import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";

// The errors of a replicated log with a leader, with Raft's codes.
const errors: ProtocolErrors<"RAFT"> = protocolErrors("RAFT");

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
