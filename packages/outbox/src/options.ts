import { OptionError, type OptionTable, warnOfUnknown } from "@coterie/host";

export interface OutboxOptions {
  /** The table: up to 48 characters of `a-z 0-9 _`. In PostgreSQL it may follow a schema and a dot. Default: `coterie_outbox`. */
  readonly table?: string;
}

const tableName = /^([a-z_][a-z0-9_]{0,62}\.)?[a-z_][a-z0-9_]{0,47}$/;

export const outboxTable: OptionTable<OutboxOptions> = {
  table: {
    default: "coterie_outbox",
    is: [
      (value) => typeof value === "string" && tableName.test(value),
      "be a name of up to 48 characters of a-z, 0-9 and _ that does not begin with a digit",
    ],
  },
};

export interface RelayOptions {
  /** The longest pause between two looks at the table. A row that this process has written is found sooner. Default: 500. */
  readonly pollMs?: number;
  /** How many rows the relay claims at a time. A batch also ends at 8 MiB. Default: 100. */
  readonly batchMax?: number;
  /** How long other relays leave claimed rows alone. Also the time limit of each query. Default: 10,000. */
  readonly leaseMs?: number;
  /** The pause after an error that may pass, such as a full queue. Default: 1,000. */
  readonly retryMs?: number;
  /** The relay raises `rememberMs` of each queue that it delivers to, to at least this. 0 changes no queue. Default: 86,400,000. */
  readonly rememberMs?: number;
  /** Called with each error. Default: the process prints a warning, at most one a minute. */
  readonly onError?: ((error: Error) => void) | null;
}

/** The longest time for which a relay may hold a row back. */
export const holdMsMax = 120_000;

export const relayTable: OptionTable<RelayOptions> = {
  pollMs: { default: 500, min: 1, max: 3_600_000 },
  batchMax: { default: 100, min: 1, max: 1_000, whole: true },
  leaseMs: { default: 10_000, min: 100, max: holdMsMax, whole: true },
  retryMs: { default: 1_000, min: 1, max: holdMsMax, whole: true },
  rememberMs: { default: 86_400_000, min: 0 },
  onError: { default: null, is: [(value) => value === null || typeof value === "function", "be a function"] },
};

/** Options of a task or message. They mean the same as in a queue's `put`. */
export interface MessageOptions {
  /** Messages with the same key are delivered one after another, in order. Default: none. */
  readonly key?: string | undefined;
  /** Messages with a higher priority are delivered first. Default: 0. */
  readonly priority?: number | undefined;
  /** How long the message waits before it can be delivered, from when it was written. Default: 0. */
  readonly delayMs?: number | undefined;
  /** When the message is due, by the database's clock, in place of `delayMs`. A past date is due at once. */
  readonly at?: Date | undefined;
  /** How long the message may wait in its queue before it is deleted. Default: the queue's `ttlMs`. */
  readonly ttlMs?: number | undefined;
}

export interface ListOptions {
  /** The id of the last row of the previous page. Default: the first page. */
  readonly after?: number;
  /** The maximum number of rows. Default: 100. */
  readonly limit?: number;
}

export const listTable: OptionTable<ListOptions> = {
  after: { default: 0, min: 0, whole: true },
  limit: { default: 100, min: 1, max: 1_000, whole: true },
};

function check(name: string, value: unknown, isValid: boolean, must: string): void {
  if (!isValid) throw new OptionError(`${name} must be ${must}, not ${String(value)}.`);
}

function checkText(name: string, value: unknown): void {
  // PostgreSQL cannot store the character NUL in a text.
  const isValid = typeof value === "string" && /^[^\0]{1,255}$/.test(value) && value.isWellFormed();
  check(name, value, isValid, "a string of 1 to 255 characters without NUL");
}

/** Finds mistakes while the caller can still roll back. Throws `OptionError`. */
export function checkMessage(call: string, queue: string, options: MessageOptions): void {
  checkText("The name", queue);
  check(
    "The options",
    options,
    typeof options === "object" && options !== null,
    'an object such as { key: "a" }',
  );
  warnOfUnknown(call, options, ["key", "priority", "delayMs", "at", "ttlMs"]);
  const { key, priority = 0, delayMs = 0, at, ttlMs = 1 } = options;
  if (key !== undefined) checkText("key", key);
  check("priority", priority, Number.isSafeInteger(priority), "a whole number");
  check("delayMs", delayMs, Number.isFinite(delayMs) && delayMs >= 0, "a number from 0 on");
  if (at !== undefined) {
    check("at", at, at instanceof Date && Number.isFinite(at.getTime()), "a valid Date");
    if (options.delayMs !== undefined) throw new OptionError("Pass either at or delayMs, not both.");
  }
  check("ttlMs", ttlMs, typeof ttlMs === "number" && ttlMs > 0, "a number above 0");
}

export function checkId(id: number): void {
  check("id", id, Number.isSafeInteger(id), "the id of a row, a whole number");
}
