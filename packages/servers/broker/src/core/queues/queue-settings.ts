import { AmqpError } from "../../amqp/codes.ts";
import { FloatValue, shortened, type Table, type Value } from "../../amqp/table.ts";
import { latestRules } from "../rules.ts";

/** A queue's arguments. Durations are in milliseconds. */
export interface QueueSettings {
  readonly type: (typeof types)[number];
  readonly ttlMs: number;
  readonly expiresMs: number;
  readonly lengthMax: number;
  readonly bytesMax: number;
  /** How long a stream keeps its messages. */
  readonly ageMsMax: number;
  readonly overflow: string;
  readonly deadLetterExchange: string | undefined;
  readonly deadLetterKey: string | undefined;
  readonly priorityMax: number;
  readonly singleActive: boolean;
  readonly deliveryLimit: number;
  /** The content type to which the queue's messages are converted. */
  readonly contentType: string | undefined;
}

const never = Number.POSITIVE_INFINITY;
const overflows = ["drop-head", "reject-publish", "reject-publish-dlx"];
const types = ["classic", "quorum", "stream"] as const;
const priorityMost = 255;

/** Arguments of other queue types that a stream refuses. */
const notForStreams = [
  "x-expires",
  "x-message-ttl",
  "x-max-length",
  "x-overflow",
  "x-dead-letter-exchange",
  "x-dead-letter-routing-key",
  "x-dead-letter-strategy",
  "x-max-priority",
  "x-single-active-consumer",
  "x-delivery-limit",
  "x-max-in-memory-length",
  "x-max-in-memory-bytes",
  "x-queue-mode",
  "x-queue-version",
  "x-quorum-initial-group-size",
];

const unitSeconds = { s: 1, m: 60, h: 3_600, D: 86_400, M: 30 * 86_400, Y: 365 * 86_400 };

/** An age such as `30s` or `7D` in milliseconds. Undefined if the value is not an age. */
export function ageMsOf(value: unknown): number | undefined {
  const [, count, unit] = (typeof value === "string" && /^(\d{1,15})([smhDMY])$/.exec(value)) || [];
  return Number(count) > 0 ? Number(count) * unitSeconds[unit as "s"] * 1_000 : undefined;
}

/** Reads and validates a queue's arguments. The error texts are RabbitMQ's, because clients know them. */
class ArgumentReader {
  readonly #queue: string;
  readonly #table: Table;

  constructor(queue: string, table: Table) {
    this.#queue = queue;
    this.#table = table;
  }

  refuse(name: string, why: string): never {
    throw new AmqpError(406, `invalid arg '${name}' for ${this.#queue}: ${why}`);
  }

  number(name: string, least: number, otherwise: number): number {
    const given = this.#table.get(name);
    if (given === undefined) return otherwise;
    const value = typeof given === "bigint" ? shortened(given) : given;
    if (typeof value !== "number") return this.refuse(name, `it must be a whole number, not ${shown(value)}`);
    return value >= least ? value : this.refuse(name, `it must be at least ${least}, not ${value}`);
  }

  /** A negative number sets no limit. */
  limit(name: string): number {
    const value = this.number(name, Number.MIN_SAFE_INTEGER, never);
    return value < 0 ? never : value;
  }

  text(name: string): string | undefined {
    const value = this.#table.get(name);
    return value === undefined || typeof value === "string"
      ? value
      : this.refuse(name, `it must be a string, not ${shown(value)}`);
  }

  age(name: string): number {
    const value = this.text(name);
    if (value === undefined) return never;
    return (
      ageMsOf(value) ?? this.refuse(name, `it must be a number and one of Y, M, D, h, m, s, not ${value}`)
    );
  }

  oneOf<Text extends string>(name: string, allowed: readonly Text[]): Text {
    const value = (this.text(name) ?? allowed[0]!) as Text;
    return allowed.includes(value)
      ? value
      : this.refuse(name, `it must be one of ${allowed.join(", ")}, not ${value}`);
  }
}

function shown(value: Value): string {
  if (value instanceof FloatValue) return String(value.value);
  if (typeof value === "bigint") return String(value);
  return value === null || typeof value !== "object" ? JSON.stringify(value) : "a value of another type";
}

/** Throws `AmqpError`. `queue` describes the queue in error texts. */
export function queueSettings(queue: string, table: Table, rules: number = latestRules): QueueSettings {
  const reader = new ArgumentReader(queue, table);
  const type = reader.oneOf("x-queue-type", rules >= 3 ? types : types.slice(0, 2));
  if (type === "stream") {
    for (const name of notForStreams)
      if (table.has(name)) reader.refuse(name, "a stream does not support it");
    reader.number("x-stream-max-segment-size-bytes", 0, 0);
  }
  const settings: QueueSettings = {
    type,
    ttlMs: reader.number("x-message-ttl", 0, never),
    expiresMs: reader.number("x-expires", 1, never),
    lengthMax: reader.number("x-max-length", 0, never),
    bytesMax: reader.number("x-max-length-bytes", 0, never),
    ageMsMax: type === "stream" ? reader.age("x-max-age") : never,
    overflow: reader.oneOf("x-overflow", overflows),
    deadLetterExchange: reader.text("x-dead-letter-exchange"),
    deadLetterKey: reader.text("x-dead-letter-routing-key"),
    priorityMax: reader.number("x-max-priority", 0, 0),
    singleActive: table.get("x-single-active-consumer") === true,
    deliveryLimit:
      rules >= 3 ? reader.limit("x-delivery-limit") : reader.number("x-delivery-limit", 0, never),
    contentType: reader.text("x-content-type"),
  };
  if (settings.priorityMax > priorityMost)
    reader.refuse("x-max-priority", `it must be at most ${priorityMost}, not ${settings.priorityMax}`);
  if (settings.deadLetterKey !== undefined && settings.deadLetterExchange === undefined)
    reader.refuse("x-dead-letter-routing-key", "there is no x-dead-letter-exchange");
  return settings;
}
