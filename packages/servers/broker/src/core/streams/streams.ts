import { firstWhere } from "@coterie/state-machine";
import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments } from "../../amqp/methods.ts";
import { readProperties } from "../../amqp/properties.ts";
import type { Table, Value } from "../../amqp/table.ts";
import type { Message } from "../message.ts";
import type { Channel, Consumer, Queue, StreamCursor } from "../model.ts";
import { ageMsOf } from "../queues/queue-settings.ts";
import { named, type State } from "../state.ts";
import { removalTime } from "./stream-timers.ts";

// A stream is a queue with one lane. Consumers read it by position, and only retention removes messages. A message's offset is
// its position minus 1. Members pack their segments differently, so nothing here may depend on where a segment ends.

/** The most messages that one step removes, or skips for a filter. The limit keeps the time to apply an entry short. */
export const streamStepMax = 5_000;

/** Checks a request to consume from a stream, and returns the new consumer's cursor. Throws `AmqpError`. */
export function openCursor(
  state: State,
  { prefetch, prefetchOfAll, connection }: Channel,
  queue: Queue,
  { noAck, arguments: table }: Arguments<"basic.consume">,
): StreamCursor {
  const what = named("queue", queue.name, queue.vhost);
  // The credit of an AMQP 1.0 link is the prefetch count of its channel.
  const hasCredit = prefetchOfAll > 0 && connection.about?.protocol === "AMQP 1.0";
  if (table.has("x-priority"))
    throw new AmqpError(406, `invalid arg 'x-priority' for ${what} of queue type stream`);
  if (prefetch === 0 && !hasCredit)
    throw new AmqpError(406, `consumer prefetch count is not set for stream ${what}`);
  if (noAck) throw new AmqpError(540, `automatic acknowledgement not supported by stream ${what}`);
  if (prefetchOfAll > 0 && !hasCredit) throw new AmqpError(540, `stream ${what} does not support global qos`);
  const position = startOf(state, queue, table.get("x-stream-offset") ?? "next");
  if (position === undefined)
    throw new AmqpError(
      406,
      `invalid arg 'x-stream-offset' for ${what}: it must be first, last, next, an offset, a timestamp, or an age such as 7D`,
    );
  return { position, ...filterOf(table), resumesAt: 0 };
}

function filterOf(table: Table): Pick<StreamCursor, "filter" | "matchesUnfiltered"> {
  const given = table.get("x-stream-filter");
  const values = typeof given === "string" ? [given] : Array.isArray(given) ? given : null;
  return {
    filter: values?.filter((value) => typeof value === "string") ?? null,
    matchesUnfiltered: table.get("x-stream-match-unfiltered") === true,
  };
}

function firstPosition({ lastPosition, size }: Queue): number {
  return lastPosition - size + 1;
}

function startOf(state: State, queue: Queue, offset: Value): number | undefined {
  if (offset === "first") return firstPosition(queue);
  if (offset === "last") return queue.lastPosition;
  if (offset === "next") return queue.lastPosition + 1;
  if (typeof offset === "number" || typeof offset === "bigint")
    return Math.max(0, Math.min(Number(offset) + 1, Number.MAX_SAFE_INTEGER));
  if (offset instanceof Date) return positionAt(queue, offset.getTime());
  const ageMs = ageMsOf(offset);
  return ageMs === undefined ? undefined : positionAt(queue, state.wall - ageMs);
}

/** The position of the first message that was appended at this time or later. */
function positionAt(queue: Queue, wall: number): number {
  const wallAt = (at: number): number => queue.lanes[0]!.from(at)[0]!.appended!.wall;
  return firstPosition(queue) + firstWhere(0, queue.size, (at) => wallAt(at) >= wall);
}

/** The messages that a consumer reads next, at most a segment. This is a cache, and not part of the replicated state. */
const readAhead = new WeakMap<StreamCursor, readonly Message[]>();

function take(queue: Queue, cursor: StreamCursor): Message {
  let messages = readAhead.get(cursor);
  let message = messages?.[cursor.position - messages[0]!.position];
  if (message === undefined) {
    messages = queue.lanes[0]!.from(cursor.position - firstPosition(queue));
    message = messages[0]!;
    readAhead.set(cursor, messages);
  }
  if (message === messages!.at(-1)) readAhead.delete(cursor);
  cursor.position++;
  return message;
}

/** The consumer's next message. Undefined at the end of the stream, or while a long search for a filter is paused. */
export function readNext(state: State, queue: Queue, { cursor }: Consumer): Message | undefined {
  if (cursor === undefined || cursor.resumesAt > state.time) return undefined;
  cursor.resumesAt = 0;
  // Skips messages that retention has removed.
  cursor.position = Math.max(cursor.position, firstPosition(queue));
  for (let skipped = 0; cursor.position <= queue.lastPosition; skipped++) {
    if (skipped === streamStepMax) {
      cursor.resumesAt = state.time + 1;
      break;
    }
    const message = take(queue, cursor);
    if (matches(cursor, message)) return message;
  }
  return undefined;
}

function matches({ filter, matchesUnfiltered }: StreamCursor, { properties }: Message): boolean {
  if (filter === null) return true;
  const value = readProperties(properties).headers?.get("x-stream-filter-value");
  return typeof value === "string" ? filter.includes(value) : matchesUnfiltered;
}

/** Removes the oldest messages of a stream that is too old or too large, and lets paused consumers go on. */
export function maintainStream(state: State, queue: Queue): void {
  for (let i = 0; i < streamStepMax && removalTime(queue) <= state.time; i++) queue.shift();
  queue.usedAt = state.time;
  for (const { cursor } of queue.readyConsumers.toArray())
    if (cursor!.resumesAt > 0 && cursor!.resumesAt <= state.time) {
      cursor!.resumesAt = 0;
      state.changedQueues.add(queue);
    }
}
