import rhea, { type Typed } from "rhea";
import type { Table, Value } from "../amqp/table.ts";
import { tableValue } from "./translation.ts";

/** The consumer arguments of AMQP 0-9-1 for RabbitMQ's source filters. */
const argumentNames: ReadonlyMap<unknown, string> = new Map([
  ["rabbitmq:stream-offset-spec", "x-stream-offset"],
  ["rabbitmq:stream-filter", "x-stream-filter"],
  ["rabbitmq:stream-match-unfiltered", "x-stream-match-unfiltered"],
]);

/** The descriptors of AMQP's filter expressions. */
const expressions: readonly unknown[] = [
  0x120,
  0x173,
  0x174,
  "amqp:sql-filter",
  "amqp:properties-filter",
  "amqp:application-properties-filter",
];

export interface StreamFilters {
  readonly arguments: Table;
  /** The filters that take effect. The broker repeats them in its `attach`. */
  readonly applied: Record<string, unknown>;
  readonly hasExpression: boolean;
}

/** A filter is identified by its descriptor or, if it has none, by its name. */
export function streamFilters(filters: Record<string, unknown> | undefined): StreamFilters {
  const table = new Map<string, Value>();
  const applied: Record<string, unknown> = {};
  let hasExpression = false;
  for (const [name, filter] of Object.entries(filters ?? {})) {
    const kind = (filter as Typed | null)?.descriptor?.value ?? name;
    const argument = argumentNames.get(kind);
    hasExpression ||= expressions.includes(kind);
    if (argument === undefined) continue;
    table.set(argument, tableValue(rhea.types.unwrap(filter)));
    applied[name] = filter;
  }
  return { arguments: table, applied, hasExpression };
}
