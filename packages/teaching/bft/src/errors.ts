import { type ProtocolErrors, protocolErrors } from "@coterie/log-engine";
import { shareClass } from "@coterie/options";

// The common errors of replicated logs, with this package's error codes, and errors caused by Byzantine members.
const errors: ProtocolErrors<"BFT"> = protocolErrors("BFT");

export class InvariantError extends errors.InvariantError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvariantError,
    "bft.InvariantError",
  );
}
export class OptionError extends errors.OptionError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(OptionError, "bft.OptionError");
}

/** A proposal or read was not completed in time. */
export class TimeoutError extends errors.TimeoutError {
  constructor(what: string, timeoutMs: number, leader: string | null, mayCommit: boolean, syncMs = 0) {
    super(what, timeoutMs, leader, mayCommit, syncMs);
    this.message = this.message.replace(
      /No leader was known: [^?]*\?/,
      "Check that this member and validators with more than two thirds of the power can reach each other.",
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(TimeoutError, "bft.TimeoutError");
}

export class StaleError extends errors.StaleError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StaleError, "bft.StaleError");
}
export class BusyError extends errors.BusyError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(BusyError, "bft.BusyError");
}
export class CommandTooLargeError extends errors.CommandTooLargeError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CommandTooLargeError,
    "bft.CommandTooLargeError",
  );
}
export class OutcomeUnknownError extends errors.OutcomeUnknownError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutcomeUnknownError,
    "bft.OutcomeUnknownError",
  );
}
export class StateMachineError extends errors.StateMachineError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StateMachineError,
    "bft.StateMachineError",
  );
}
export class MembersBehindError extends errors.MembersBehindError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersBehindError,
    "bft.MembersBehindError",
  );
}
export class DivergedError extends errors.DivergedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(DivergedError, "bft.DivergedError");
}
export class StoppedError extends errors.StoppedError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StoppedError, "bft.StoppedError");
}
export class GroupStateError extends errors.GroupStateError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    GroupStateError,
    "bft.GroupStateError",
  );
}
export class WitnessError extends errors.WitnessError {
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(WitnessError, "bft.WitnessError");
}

/**
 * Other members hold a vote that was signed with this member's key but is missing from this member's data folder. The member has stopped
 * voting so that it cannot contradict that vote.
 * - May have happened: not applicable
 * - What to do: Make sure that no other process uses this member's key. Restart the member after the other members have
 *   decided the block at the height of the missing vote.
 */
export class OlderFolderError extends Error {
  readonly code = "BFT_OLDER_FOLDER";
  override readonly name = "OlderFolderError";
  constructor(height: number) {
    super(
      `This member has signed a vote at height ${height} that is missing from its folder: the folder is an older copy, was wiped, or another process uses the same key. The member has stopped voting. Make sure that no other process has this key, and restart the member once the others have decided that height.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(OlderFolderError, "bft.OlderFolderError");
}

/**
 * Two blocks were decided at the same height, which is only possible if more than a third of the voting power is Byzantine.
 * The member has stopped.
 * - May have happened: not applicable
 * - What to do: Agree with the other operators on which history to keep. `guilty` lists the validators that provably broke
 *   the rules.
 */
export class ForkedError extends Error {
  readonly code = "BFT_FORKED";
  override readonly name = "ForkedError";
  readonly height: number;
  /** Validators that have provably broken the rules, according to the votes known to this member. */
  readonly guilty: readonly string[];
  constructor(height: number, guilty: readonly string[]) {
    super(
      `Two blocks were decided at height ${height}, which requires that more than a third of the power is Byzantine. Proven guilty: ${guilty.join(", ") || "none yet"}. This member has stopped. Agree with the operators of the other members on which history to keep.`,
    );
    this.height = height;
    this.guilty = guilty;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ForkedError, "bft.ForkedError");
}
