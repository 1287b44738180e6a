import { deadLetter } from "../dead-letters.ts";
import { edited } from "../editing.ts";
import type { Message } from "../message.ts";
import { type Consumer, type Content, costOf, type Queue } from "../model.ts";
import { countValue } from "../rules.ts";
import type { State } from "../state.ts";
import { maintainStream, readNext } from "../streams/streams.ts";

/** Deliveries to a connection pause while at least this many bytes are unsent. */
const unsentMax = 8_388_608;

function canReceive(state: State, { channel, noAck, prefetch, delivered }: Consumer): boolean {
  if (channel.connection.unsent >= unsentMax) return false;
  if (noAck) return true;
  const { prefetchOfAll, delivered: all } = channel;
  if (prefetch > 0 && delivered >= prefetch) return false;
  if (prefetchOfAll > 0) return all < prefetchOfAll;
  // The credit of an AMQP 1.0 link is the prefetch count of its channel, so 0 means none there.
  return state.rules < 6 || channel.connection.about?.protocol !== "AMQP 1.0";
}

/** Appends a consumer to its queue's list of ready consumers, if it can receive a message. */
export function markReady(state: State, consumer: Consumer): void {
  const { queue, isReady } = consumer;
  if (isReady || queue === undefined || !queue.consumers.has(consumer) || !canReceive(state, consumer))
    return;
  if (queue.settings.singleActive && queue.active !== consumer) return;
  consumer.isReady = true;
  queue.readyConsumers.insert(consumer, (other, { priority }) => other.priority < priority);
  if (queue.size > 0) state.changedQueues.add(queue);
}

/** Expires, delivers and drops messages of all changed queues, including queues that change during this call. */
export function processChanges(state: State): void {
  // The loop also visits queues that are added while it runs, even if they were visited before.
  for (const queue of state.changedQueues) {
    state.changedQueues.delete(queue);
    if (queue.isDeleted) continue;
    expire(state, queue, state.expiryTime - 1);
    if (queue.isStream) deliverStream(state, queue);
    else deliverAll(state, queue);
    // Expires messages again after the deliveries, because a message with a TTL of 0 is delivered at once or not at all.
    expire(state, queue, state.expiryTime);
    dropExcess(state, queue);
    state.schedule(queue);
  }
}

/** Dead-letters expired messages. Without a dead-letter exchange, messages stay until they reach the head, as in RabbitMQ. */
export function expire(state: State, queue: Queue, by: number): void {
  if (queue.isStream) return maintainStream(state, queue);
  for (let next = state.nextToExpire(queue); next && next.expiresAt <= by; next = state.nextToExpire(queue))
    deadLetter(state, queue, queue.remove(next), "expired");
}

function dropExcess(state: State, queue: Queue): void {
  const { lengthMax, bytesMax, overflow } = queue.settings;
  // With `reject-publish`, requeued messages may exceed the limit.
  if (overflow !== "drop-head" || queue.isStream) return;
  while (queue.size > 0 && (queue.size > lengthMax || queue.bytes > bytesMax))
    deadLetter(state, queue, queue.dropOne(), "maxlen");
}

function deliverAll(state: State, queue: Queue): void {
  while (queue.size > 0) {
    const consumer = queue.readyConsumers.shift();
    if (consumer === undefined) return;
    consumer.isReady = false;
    if (!canReceive(state, consumer)) continue;
    deliver(state, queue, consumer, queue.shift());
    markReady(state, consumer);
    if (state.rules >= 5) expire(state, queue, state.expiryTime - 1);
  }
}

/** Each ready consumer reads as far as it can. Only those whose search for a filter is paused stay in the list. */
function deliverStream(state: State, queue: Queue): void {
  for (let left = queue.readyConsumers.size; left > 0; left--) {
    const consumer = queue.readyConsumers.shift()!;
    while (canReceive(state, consumer)) {
      const message = readNext(state, queue, consumer);
      if (message === undefined) break;
      deliver(state, queue, consumer, message);
    }
    consumer.isReady = consumer.cursor!.resumesAt > 0;
    if (consumer.isReady) queue.readyConsumers.push(consumer);
  }
}

function deliver(state: State, queue: Queue, consumer: Consumer, message: Message): void {
  const { channel, noAck } = consumer;
  const tag = ++channel.lastTag;
  queue.totals.delivered++;
  if (!noAck) {
    channel.unacked.set(tag, { queue, message, consumer });
    queue.unacked++;
    consumer.delivered++;
    channel.delivered++;
    if (state.rules >= 5 && channel.delivered === channel.prefetchOfAll) endTurn(consumer);
  }
  const content = contentOf(state, queue, message);
  channel.connection.unsent += costOf(content);
  const { exchange, key, returns } = message;
  const about = { consumer: consumer.tag, tag, redelivered: returns > 0, exchange, key };
  state.output.send(channel.connection, channel.number, "basic.deliver", about, content);
}

/** Puts the queue last in its channel's order. All its consumers move, because any of them would wake the queue first. */
function endTurn(consumer: Consumer): void {
  const { consumers } = consumer.channel;
  const others = [...consumers.values()].filter(({ queue }) => queue === consumer.queue);
  for (const moved of [...others, consumer]) {
    consumers.delete(moved.tag);
    consumers.set(moved.tag, moved);
  }
}

/** The message as consumers receive it. Quorum queues add the header `x-delivery-count`, and streams `x-stream-offset`. */
export function contentOf({ rules }: State, queue: Queue, message: Message): Content {
  const { isStream, settings } = queue;
  if (!isStream && (message.returns === 0 || settings.type !== "quorum")) return message;
  const header = isStream
    ? (["x-stream-offset", BigInt(message.position - 1)] as const)
    : (["x-delivery-count", countValue(rules, message.returns)] as const);
  const { properties, body, returns, position } = message;
  return { properties: edited(rules, properties, { headers: [header] }), body, returns, position };
}
