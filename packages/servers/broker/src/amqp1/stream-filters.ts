import { isDeepStrictEqual } from "node:util";
import rhea, { type Typed } from "rhea";
import type { Table, Value } from "../amqp/table.ts";
import { tableValue } from "./translation.ts";

/** The consumer arguments of AMQP 0-9-1 for RabbitMQ's source filters. */
const argumentNames: ReadonlyMap<unknown, string> = new Map([
  ["rabbitmq:stream-offset-spec", "x-stream-offset"],
  ["rabbitmq:stream-filter", "x-stream-filter"],
  ["rabbitmq:stream-match-unfiltered", "x-stream-match-unfiltered"],
]);

type Expression = "sql" | "properties" | "application";

/** AMQP's filter expressions, by their numeric and symbolic descriptors. */
const expressions: ReadonlyMap<unknown, Expression> = new Map<unknown, Expression>([
  [0x120, "sql"],
  ["amqp:sql-filter", "sql"],
  [0x173, "properties"],
  ["amqp:properties-filter", "properties"],
  [0x174, "application"],
  ["amqp:application-properties-filter", "application"],
]);

type Fields = Readonly<Record<string, unknown>>;

/** The filters of a link's source. A filter is identified by its descriptor or, if it has none, by its name. */
export class StreamFilters {
  readonly #arguments: Map<string, Value> = new Map();
  readonly #conditions: ((message: Fields) => boolean)[] = [];
  /** The filters that take effect. The broker repeats them in its `attach`. */
  readonly applied: Record<string, unknown> = {};
  readonly hasSql: boolean = false;

  constructor(filters: Fields | undefined) {
    for (const [name, filter] of Object.entries(filters ?? {})) {
      const kind = (filter as Typed | null)?.descriptor?.value ?? name;
      const [argument, expression] = [argumentNames.get(kind), expressions.get(kind)];
      if (expression === "sql") this.hasSql = true;
      else if (argument !== undefined) this.#arguments.set(argument, tableValue(rhea.types.unwrap(filter)));
      else if (expression !== undefined) this.#require(expression, rhea.types.unwrap(filter));
      else continue;
      this.applied[name] = filter;
    }
  }

  #require(section: "properties" | "application", fields: Fields | null): void {
    for (const [name, wanted] of Object.entries(fields ?? {}))
      this.#conditions.push((message) =>
        section === "properties"
          ? fits(message[name.replaceAll("-", "_")], wanted)
          : fits((message.application_properties as Fields | undefined)?.[name], wanted),
      );
  }

  /** The consumer's arguments. The log applies them. */
  get arguments(): Table {
    return this.#arguments;
  }

  /** Whether this node must check each message with `matches`. */
  get hasConditions(): boolean {
    return this.#conditions.length > 0;
  }

  /** `bytes`: the encoded message. */
  matches(bytes: Buffer): boolean {
    if (!this.hasConditions) return true;
    const message = rhea.message.decode(bytes) as unknown as Fields;
    return this.#conditions.every((condition) => condition(message));
  }
}

/** Null matches any value. In a string, `&p:` marks a prefix, `&s:` a suffix, and `&&` a leading `&`. */
function fits(value: unknown, wanted: unknown): boolean {
  if (wanted === null) return true;
  if (typeof wanted !== "string" || typeof value !== "string") return isDeepStrictEqual(value, wanted);
  if (wanted.startsWith("&p:")) return value.startsWith(wanted.slice(3));
  if (wanted.startsWith("&s:")) return value.endsWith(wanted.slice(3));
  return value === (wanted.startsWith("&&") ? wanted.slice(1) : wanted);
}
