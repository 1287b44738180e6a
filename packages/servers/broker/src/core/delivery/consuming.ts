import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments } from "../../amqp/methods.ts";
import { shortened, type Table } from "../../amqp/table.ts";
import type { Channel, Consumer, Queue } from "../model.ts";
import { replyAddressOf, replyTo } from "../publishing/publishing.ts";
import { queueOf } from "../queues/declaring.ts";
import { chooseActive } from "../removing.ts";
import { named, type State } from "../state.ts";
import { openCursor } from "../streams/streams.ts";
import { contentOf, expire, markReady } from "./delivering.ts";

/** `basic.qos`: sets the prefetch count of new consumers, or of the whole channel. */
export function setPrefetch(
  state: State,
  channel: Channel,
  { size, count, global }: Arguments<"basic.qos">,
): void {
  if (size !== 0) throw new AmqpError(540, `prefetch_size!=0 (${size})`);
  if (!global) channel.prefetch = count;
  // As in RabbitMQ, a prefetch count for each consumer lifts the one of the channel.
  if (!global && (state.rules < 3 || channel.prefetchOfAll === 0)) return;
  channel.prefetchOfAll = global ? count : 0;
  for (const consumer of channel.consumers.values()) markReady(state, consumer);
}

/** Registers a consumer. Deliveries begin with `startDelivery`, which is called after the response was sent to the client. */
export function consume(state: State, channel: Channel, args: Arguments<"basic.consume">): Consumer {
  const { noAck, exclusive, arguments: table } = args;
  const tag = args.tag === "" ? generatedTag(channel) : args.tag;
  if (channel.consumers.has(tag)) throw new AmqpError(530, `attempt to reuse consumer tag '${tag}'`);
  const isReply = args.queue === replyTo;
  const queue = isReply ? undefined : queueOf(channel, args.queue);
  if (queue === undefined && !noAck) throw new AmqpError(406, "reply consumer cannot acknowledge");
  const reading = queue?.isStream && { cursor: openCursor(state, channel, queue, args) };
  if (queue !== undefined && !queue.isStream) {
    if (state.rules >= 6) checkNoStreamArguments(queue, table);
    checkExclusive(queue, exclusive);
  }
  const given = table.get("x-priority") ?? 0;
  const priority = typeof given === "bigint" ? shortened(given) : given;
  if (typeof priority !== "number") throw new AmqpError(406, "x-priority must be a whole number");
  const settings = { noAck, exclusive, priority, prefetch: channel.prefetch };
  const consumer: Consumer = { ...settings, ...reading, tag, channel, queue, delivered: 0, isReady: false };
  channel.consumers.set(tag, consumer);
  if (queue === undefined) state.replyConsumers.set(replyAddressOf(channel), consumer);
  else queue.consumers.add(consumer);
  return consumer;
}

export function startDelivery(state: State, consumer: Consumer): void {
  if (consumer.queue === undefined) return;
  chooseActive(state, consumer.queue);
  markReady(state, consumer);
  state.schedule(consumer.queue);
}

function generatedTag({ connection }: Channel): string {
  return `amq.ctag-${connection.salt}${(++connection.names).toString(36)}`;
}

/** Such a consumer expects its messages to stay in the queue. */
function checkNoStreamArguments({ name, vhost }: Queue, table: Table): void {
  for (const argument of ["x-stream-offset", "x-stream-filter"])
    if (table.has(argument))
      throw new AmqpError(
        406,
        `invalid arg '${argument}' for ${named("queue", name, vhost)}: remove it, or use a stream`,
      );
}

function checkExclusive(queue: Queue, exclusive: boolean): void {
  const [first] = queue.consumers;
  if (first !== undefined && (exclusive || first.exclusive))
    throw new AmqpError(403, `${named("queue", queue.name, queue.vhost)} in exclusive use`);
}

/** `basic.get`: fetches one message, unless the queue is empty. */
export function get(state: State, channel: Channel, { queue: name, noAck }: Arguments<"basic.get">): void {
  const { connection, number } = channel;
  const queue = queueOf(channel, name);
  if (queue.isStream)
    throw new AmqpError(
      540,
      `basic.get not supported by stream queues ${named("queue", queue.name, queue.vhost)}`,
    );
  queue.usedAt = state.time;
  state.changedQueues.add(queue);
  expire(state, queue, state.expiryTime);
  if (queue.size === 0) return state.output.send(connection, number, "basic.get-empty", {});
  const message = queue.shift();
  const tag = ++channel.lastTag;
  if (!noAck) {
    channel.unacked.set(tag, { queue, message, consumer: undefined });
    queue.unacked++;
  }
  queue.totals.delivered++;
  const { exchange, key, returns } = message;
  const about = { tag, redelivered: returns > 0, exchange, key, messages: queue.size };
  state.output.send(connection, number, "basic.get-ok", about, contentOf(state, queue, message));
}
