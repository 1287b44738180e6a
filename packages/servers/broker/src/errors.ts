import { OptionError, shareClass } from "@coterie/options";

/** `conflict`: the request does not fit the present state, or a limit. */
export type RefusalReason = "invalid" | "not-found" | "access-refused" | "conflict";

interface RefusalOptions extends ErrorOptions {
  readonly reason?: RefusalReason;
  readonly replyCode?: number;
}

/**
 * The broker rejected the request. The message gives the reason in RabbitMQ's wording.
 * - May have happened: no
 * - What to do: Check `reason`, and correct the request or the user's permissions.
 */
export class BrokerRefusedError extends Error {
  readonly code = "BROKER_REFUSED";
  override readonly name = "BrokerRefusedError";
  readonly mayCommit = false;
  readonly reason: RefusalReason;
  /** The AMQP reply code, if the state machine has rejected the request. */
  readonly replyCode: number | undefined;

  constructor(message?: string, options: RefusalOptions = {}) {
    super(message, options);
    this.reason = options.reason ?? "invalid";
    this.replyCode = options.replyCode;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    BrokerRefusedError,
    "broker.BrokerRefusedError",
  );
}

/**
 * An option of `createBroker` is missing or invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class BrokerOptionError extends OptionError {
  override readonly code = "BROKER_OPTION";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    BrokerOptionError,
    "broker.BrokerOptionError",
  );
}

/**
 * A file of queued messages is damaged. The broker delivers none of the damaged messages.
 * - May have happened: not applicable
 * - What to do: Check the disk. A node in a cluster fetches a good copy by itself. If a single node cannot rebuild the
 *   messages from its log, restore its folder from a backup.
 */
export class BrokerCorruptError extends Error {
  readonly code = "BROKER_CORRUPT";
  override readonly name = "BrokerCorruptError";
  readonly file: string;
  /** The byte offset of the damaged group of messages. */
  readonly offset: number;

  constructor(file: string, offset: number) {
    super(`${file} is damaged at byte ${offset}: queued messages do not match their checksum.`);
    this.file = file;
    this.offset = offset;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    BrokerCorruptError,
    "broker.BrokerCorruptError",
  );
}
