/** The relay could not put a row into its queue. The row is still in the table. */
export class OutboxDeliveryError extends Error {
  readonly code = "OUTBOX_DELIVERY";
  override readonly name = "OutboxDeliveryError";
  readonly id: number;
  /** True: the row is marked as failed. False: the relay tries again. */
  readonly isFinal: boolean;
  constructor(id: number, queue: string, isFinal: boolean, cause: Error) {
    const next = isFinal ? `It stays in the table: call retry(${id}) or discard(${id})` : "It is tried again";
    super(`Row ${id} of the outbox was not put into ${queue}. ${next}. The reason: ${cause.message}`, {
      cause,
    });
    this.id = id;
    this.isFinal = isFinal;
  }
}

/** A row was delivered although the queue may have forgotten an earlier attempt. */
export class OutboxDuplicateError extends Error {
  readonly code = "OUTBOX_DUPLICATE";
  override readonly name = "OutboxDuplicateError";
  readonly id: number;
  constructor(id: number, queue: string, rememberMs: number) {
    super(
      `Row ${id} of the outbox may have arrived twice in ${queue}: its first attempt was more than ${rememberMs} ms ago, and the queue remembers no longer. Raise rememberMs above your longest outage.`,
    );
    this.id = id;
  }
}

/** A table with the outbox's name exists, but cannot be used. */
export class OutboxTableError extends Error {
  readonly code = "OUTBOX_TABLE";
  override readonly name = "OutboxTableError";
  constructor(table: string, cause: Error) {
    super(
      `The table ${table} cannot be read as an outbox: ${cause.message}. Choose another with the option table.`,
      {
        cause,
      },
    );
  }
}
