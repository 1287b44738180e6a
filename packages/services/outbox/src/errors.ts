import { shareClass } from "@coterie/options";

/**
 * The relay could not confirm that a row was put into its queue. The row is still in the table.
 * - May have happened: yes
 * - What to do: If `isFinal` is false, the relay retries automatically. Otherwise, either fix the cause and call
 *   `retry(id)`, or drop the row with `discard(id)`.
 */
export class OutboxDeliveryError extends Error {
  readonly code = "OUTBOX_DELIVERY";
  override readonly name = "OutboxDeliveryError";
  readonly id: number;
  /** True: the row is marked as failed. False: the relay tries again. */
  readonly isFinal: boolean;
  constructor(id: number, queue: string, isFinal: boolean, cause: Error) {
    const next = isFinal
      ? `It stays in the table, and later rows with its key wait: call retry(${id}) or discard(${id})`
      : "The relay will retry";
    super(`Row ${id} of the outbox was not put into ${queue}. ${next}. The reason: ${cause.message}`, {
      cause,
    });
    this.id = id;
    this.isFinal = isFinal;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutboxDeliveryError,
    "outbox.OutboxDeliveryError",
  );
}

/**
 * A row may have been delivered twice, because the first delivery attempt was outside the queue's deduplication window.
 * - May have happened: yes
 * - What to do: Check whether the message was processed twice, and set `rememberMs` higher than your longest outage.
 */
export class OutboxDuplicateError extends Error {
  readonly code = "OUTBOX_DUPLICATE";
  override readonly name = "OutboxDuplicateError";
  readonly id: number;
  constructor(id: number, queue: string, rememberMs: number) {
    super(
      `Row ${id} of the outbox may have arrived twice in ${queue}: its first attempt was more than ${rememberMs} ms ago, which is too long for the queue to detect a duplicate. Raise rememberMs above your longest outage.`,
    );
    this.id = id;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutboxDuplicateError,
    "outbox.OutboxDuplicateError",
  );
}

/**
 * A table with the outbox's name exists, but it cannot be used as an outbox.
 * - May have happened: no
 * - What to do: Set the `table` option to a different table name.
 */
export class OutboxTableError extends Error {
  readonly code = "OUTBOX_TABLE";
  override readonly name = "OutboxTableError";
  constructor(table: string, cause: Error) {
    super(
      `The table ${table} cannot be read as an outbox: ${cause.message}. Choose another name with the table option.`,
      {
        cause,
      },
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(OutboxTableError, "outbox.OutboxTableError");
}
