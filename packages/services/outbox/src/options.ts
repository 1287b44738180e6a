import { isDate } from "@coterie/node-kit";
import { OptionError, type OptionTable, refuseUnknown } from "@coterie/options";
import { checkTags } from "@coterie/service-kit/internal";

export interface OutboxOptions {
  /**
   * The table name, consisting of up to 48 lowercase letters, digits and underscores. In PostgreSQL, it can be qualified
   * with a schema. Default: `coterie_outbox`.
   */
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
  /** The maximum interval between polls. Rows written by this process are picked up sooner. Default: 500. */
  readonly pollMs?: number;
  /** The maximum number of rows claimed at a time. A batch is also limited to 8 MiB. Default: 100. */
  readonly batchMax?: number;
  /** How long claimed rows are hidden from other relays. This is also the timeout for each query. Default: 10,000. */
  readonly leaseMs?: number;
  /** The delay before retrying after a transient error, such as a full queue. Default: 1,000. */
  readonly retryMs?: number;
  /**
   * The minimum `rememberMs` that the relay sets on each destination queue. Use 0 to leave the queues unchanged. Default:
   * 86,400,000.
   */
  readonly rememberMs?: number;
  /** Called for each error. If you omit it, the process prints a warning, at most once a minute. */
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

/** Options of a job or message. They mean the same as in a queue's `put`. */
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
  /** Up to 10 texts of 100 characters, by which a search finds the job or message. Default: none. */
  readonly tags?: readonly string[] | undefined;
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
  refuseUnknown(call, options, ["key", "priority", "delayMs", "at", "ttlMs", "tags"]);
  if (options.tags !== undefined) checkTags(options.tags);
  const { key, priority = 0, delayMs = 0, at, ttlMs = 1 } = options;
  if (key !== undefined) checkText("key", key);
  check("priority", priority, Number.isSafeInteger(priority), "a whole number");
  check("delayMs", delayMs, Number.isFinite(delayMs), "a finite number");
  if (at !== undefined) {
    check("at", at, isDate(at) && Number.isFinite(at.getTime()), "a valid Date");
    if (options.delayMs !== undefined) throw new OptionError("Pass either at or delayMs, not both.");
  }
  check("ttlMs", ttlMs, typeof ttlMs === "number" && ttlMs > 0, "a number above 0");
}

export function checkId(id: number): void {
  check("id", id, Number.isSafeInteger(id), "the id of a row, a whole number");
}
