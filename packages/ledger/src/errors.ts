import { BusyError, type FailureOptions, OptionError, StoppedError, TimeoutError } from "@coterie/node-kit";

/** Errors quote invalid values, and a secret key that was passed in the wrong place must not reach a log file. */
const withoutSecrets = (message: string): string =>
  message.replace(/PRIVATE\+KEY\+[^\s"]*/g, "(a secret key)");

/** An option or argument is invalid. The call had no effect. */
export class LedgerOptionError extends OptionError {
  override readonly code = "LEDGER_OPTION";
  override readonly name = "LedgerOptionError";
  constructor(message: string = "", options?: ErrorOptions) {
    super(withoutSecrets(message), options);
  }
}

/** The text is not a valid key, signed note, checkpoint or receipt. */
export class NoteFormatError extends Error {
  readonly code = "LEDGER_NOTE_FORMAT";
  override readonly name = "NoteFormatError";
  constructor(message: string = "", options?: ErrorOptions) {
    super(withoutSecrets(message), options);
  }
}

/** The note or receipt does not prove its content. The message says what is missing. */
export class NotProvenError extends Error {
  readonly code = "LEDGER_NOT_PROVEN";
  override readonly name = "NotProvenError";
}

/** The folder does not match what its ledger has signed. Nothing was modified; `auditLedger` reports the changes. */
export class LedgerDamagedError extends Error {
  readonly code = "LEDGER_DAMAGED";
  override readonly name = "LedgerDamagedError";
}

/** More than `pendingBytesMax` bytes are waiting to be written. This call added nothing: await earlier calls and try again. */
export class LedgerBusyError extends BusyError {
  override readonly code = "LEDGER_BUSY";
}

/** The ledger was closed, or stopped because of `cause`. */
export class LedgerStoppedError extends StoppedError {
  override readonly code = "LEDGER_STOPPED";
  constructor(message: string = "The ledger is closed. Open it again.", options?: FailureOptions) {
    super(message, options);
  }
}

/** The operation did not finish in time. It may still succeed. */
export class LedgerTimeoutError extends TimeoutError {
  override readonly code = "LEDGER_TIMEOUT";
}

/**
 * A witness has signed a state of this log that the folder does not contain: entries were removed or changed, or a backup was
 * restored. The ledger has stopped and signs nothing more.
 */
export class LedgerForkedError extends Error {
  readonly code = "LEDGER_FORKED";
  override readonly name = "LedgerForkedError";
}

/** A witness did not sign. The entry is still durable: request its receipt again later. */
export class WitnessError extends Error {
  readonly code = "LEDGER_WITNESS";
  override readonly name = "WitnessError";
}
