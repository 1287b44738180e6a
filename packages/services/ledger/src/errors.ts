import { BusyError, type FailureOptions, StoppedError, TimeoutError } from "@coterie/node-kit";
import { OptionError, shareClass } from "@coterie/options";

/** Errors quote invalid values, and a secret key that was passed in the wrong place must not reach a log file. */
const withoutSecrets = (message: string): string =>
  message.replace(/PRIVATE\+KEY\+[^\s"]*/g, "(a secret key)");

/**
 * An option or argument is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class LedgerOptionError extends OptionError {
  override readonly code = "LEDGER_OPTION";
  override readonly name = "LedgerOptionError";
  constructor(message: string = "", options?: ErrorOptions) {
    super(withoutSecrets(message), options);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LedgerOptionError,
    "ledger.LedgerOptionError",
  );
}

/**
 * The text is not a valid key, signed note, checkpoint or receipt.
 * - May have happened: not applicable
 * - What to do: Pass the complete, unmodified text of the key, note, checkpoint or receipt, including its line breaks.
 */
export class NoteFormatError extends Error {
  readonly code = "LEDGER_NOTE_FORMAT";
  override readonly name = "NoteFormatError";
  constructor(message: string = "", options?: ErrorOptions) {
    super(withoutSecrets(message), options);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NoteFormatError, "ledger.NoteFormatError");
}

/**
 * The note or receipt does not prove what it claims. The message says what is missing.
 * - May have happened: not applicable
 * - What to do: Check that you are using the right keys and the right entry. If both are correct, do not trust the note or receipt.
 */
export class NotProvenError extends Error {
  readonly code = "LEDGER_NOT_PROVEN";
  override readonly name = "NotProvenError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NotProvenError, "ledger.NotProvenError");
}

/**
 * Files in the ledger's folder are missing, or do not match what the ledger has signed.
 * - May have happened: not applicable
 * - What to do: Run `auditLedger` to find out what changed, and restore the affected files.
 */
export class LedgerDamagedError extends Error {
  readonly code = "LEDGER_DAMAGED";
  override readonly name = "LedgerDamagedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LedgerDamagedError,
    "ledger.LedgerDamagedError",
  );
}

/**
 * This member of a shared ledger has no record of the personal data. The data stays on the member that added it.
 * - May have happened: no
 * - What to do: Call the member that added the data. If you do not know which one that is, call each. If all throw this error,
 *   none has the data.
 */
export class PersonalDataNotHereError extends Error {
  readonly code = "LEDGER_PERSONAL_DATA_NOT_HERE";
  override readonly name = "PersonalDataNotHereError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    PersonalDataNotHereError,
    "ledger.PersonalDataNotHereError",
  );
}

/**
 * The total size of the pending appends would exceed `pendingBytesMax`.
 * - May have happened: no
 * - What to do: Wait for earlier appends to complete, then retry.
 */
export class LedgerBusyError extends BusyError {
  override readonly code = "LEDGER_BUSY";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LedgerBusyError,
    "ledger.LedgerBusyError",
  );
}

/**
 * The ledger or witness was closed, or stopped because of the error in `cause`.
 * - May have happened: check `mayCommit`
 * - What to do: Fix the error in `cause`, if there is one, and reopen the ledger or witness.
 */
export class LedgerStoppedError extends StoppedError {
  override readonly code = "LEDGER_STOPPED";
  constructor(message: string = "The ledger is closed. Open it again.", options?: FailureOptions) {
    super(message, options);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LedgerStoppedError,
    "ledger.LedgerStoppedError",
  );
}

/**
 * The call timed out, but the operation continues in the background.
 * - May have happened: yes
 * - What to do: Before you append the entry again, check whether it was added. It is always safe to request a receipt again.
 */
export class LedgerTimeoutError extends TimeoutError {
  override readonly code = "LEDGER_TIMEOUT";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LedgerTimeoutError,
    "ledger.LedgerTimeoutError",
  );
}

/**
 * A witness has signed a state of this log that the ledger's folder does not contain: entries were removed or changed, or an old
 * backup was restored. The ledger has stopped signing.
 * - May have happened: not applicable
 * - What to do: Restore a copy of the ledger that contains all signed entries, or start a new ledger.
 */
export class LedgerForkedError extends Error {
  readonly code = "LEDGER_FORKED";
  override readonly name = "LedgerForkedError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    LedgerForkedError,
    "ledger.LedgerForkedError",
  );
}

/**
 * A witness could not be reached, or declined to sign. The entry itself is durable.
 * - May have happened: yes
 * - What to do: Request the receipt again later. Do not append the entry again.
 */
export class WitnessError extends Error {
  readonly code = "LEDGER_WITNESS";
  override readonly name = "WitnessError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(WitnessError, "ledger.WitnessError");
}
