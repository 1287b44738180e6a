import { snapshotRecords, values } from "@coterie/state-machine";
import { Reader } from "../../amqp/reader.ts";
import { readTable, type Table } from "../../amqp/table.ts";
import { unpackMessages } from "../message.ts";
import { type Channel, type Connection, type Consumer, Queue } from "../model.ts";
import { restoreMqtt } from "../mqtt/mqtt-records.ts";
import { replyAddressOf } from "../publishing/publishing.ts";
import { applyExchangePolicy, applyQueuePolicy } from "../queues/queue-policies.ts";
import { queueSettings } from "../queues/queue-settings.ts";
import { Exchange } from "../routing/exchange.ts";
import type { State } from "../state.ts";
import type { DurableOverflow } from "../storage/overflow.ts";
import type {
  ChannelAddress,
  StoredBinding,
  StoredConsumer,
  StoredMessages,
  StoredNode,
  StoredQueue,
  StoredRecord,
  StoredSegments,
  StoredUnacked,
} from "./snapshot-records.ts";

const { read } = snapshotRecords(values<StoredRecord>(), "big-endian");

/** Restores the state from a snapshot or from a node's own checkpoint. Throws if the bytes are neither. */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  state: State,
  overflow?: DurableOverflow,
): Promise<State> {
  const seats = new Map<Queue, Consumer[]>();
  let isBegun = false;
  for await (const record of read(chunks)) {
    if ("format" in record) {
      if (record.format !== 1)
        throw new Error(`This snapshot has format ${String(record.format)}: run the release that wrote it.`);
      const { time, wall, rules = 0, wallOffset = 0 } = record;
      Object.assign(state, { time, wall, rules, wallOffset });
      if (record.downtime !== undefined) state.downtime.restore(record.downtime);
      if (record.access !== undefined) state.access.restore(record.access);
      isBegun = true;
    } else if ("node" in record && "connections" in record) restoreNode(state, record);
    else if ("mqtt" in record) restoreMqtt(state, record);
    else if ("exchange" in record) {
      const vhost = state.vhost(record.vhost);
      const settings = { ...record.settings, arguments: tableOf(record.settings.arguments) };
      const exchange = new Exchange(record.exchange, settings, record.node);
      vhost.exchanges.set(record.exchange, exchange);
      applyExchangePolicy(state, vhost, exchange);
    } else if ("flags" in record) restoreQueue(state, record);
    else if ("source" in record) restoreBinding(state, record);
    else if ("held" in record) restoreUnacked(state, record);
    else if ("consumer" in record) restoreConsumer(state, record, seats);
    else if ("messages" in record) restoreMessages(state, record);
    else if ("early" in record)
      for (const message of unpackMessages(record.early)) laneQueue(state, record).addEarly(message);
    else if ("delayed" in record)
      for (const [i, message] of unpackMessages(record.delayed).entries())
        state.delayed.add({ ...message, place: record.places[i]! });
    else restoreSegments(state, record, overflow!);
  }
  if (!isBegun) throw new Error("The snapshot has no header: it is damaged.");
  for (const [queue, consumers] of seats)
    for (const consumer of consumers) if (consumer !== undefined) queue.readyConsumers.push(consumer);
  state.scheduleAll();
  return state;
}

function tableOf(bytes: Uint8Array): Table {
  return readTable(new Reader(bytes));
}

function restoreNode(state: State, { node: about, connections }: StoredNode): void {
  const node = { ...about, connections: new Map<number, Connection>() };
  state.nodes.set(node.id, node);
  for (const { vhost, channels, ...stored } of connections) {
    const connection: Connection = {
      ...stored,
      node,
      vhost: state.vhost(vhost),
      channels: new Map(),
      queues: new Set(),
    };
    node.connections.set(connection.number, connection);
    for (const { consumers: tags, ...about } of channels) {
      const channel: Channel = { ...about, connection, consumers: new Map(), unacked: new Map() };
      connection.channels.set(channel.number, channel);
      // Adds placeholders to keep the order of the consumers. The consumers' own records come later.
      for (const tag of tags) channel.consumers.set(tag, consumerOf(channel, tag));
    }
  }
}

function connectionAt(state: State, [node, connection]: ChannelAddress): Connection {
  return state.nodes.get(node)!.connections.get(connection)!;
}

function channelAt(state: State, place: ChannelAddress): Channel {
  return connectionAt(state, place).channels.get(place[2])!;
}

function restoreQueue(state: State, record: StoredQueue): void {
  const { queue: name, node, totals, lastPosition, usedAt } = record;
  const vhost = state.vhost(record.vhost);
  const flags = { ...record.flags, arguments: tableOf(record.flags.arguments) };
  const owner = record.owner === null ? undefined : connectionAt(state, record.owner);
  const settings = queueSettings(name, flags.arguments);
  const queue = new Queue(vhost, name, { flags, settings, owner, node }, state.overflow);
  Object.assign(queue, { lastPosition, usedAt });
  Object.assign(queue.totals, totals);
  for (const [i, at] of record.latestExpiries?.entries() ?? []) queue.lanes[i]!.latestExpiry = at;
  vhost.queues.set(name, queue);
  applyQueuePolicy(state, queue);
  if (settings.contentType !== undefined) state.queuesWithFormat.add(queue);
  owner?.queues.add(queue);
}

function restoreBinding(state: State, record: StoredBinding): void {
  const { exchanges, queues } = state.vhost(record.vhost);
  const source = exchanges.get(record.source)!;
  const target = record.isQueue ? queues.get(record.target)! : exchanges.get(record.target)!;
  const binding = { source, target, key: record.key, arguments: tableOf(record.arguments) };
  source.add(binding);
  target.incoming.add(binding);
}

/** Restores unacknowledged messages. Their consumers are still placeholders, which later records fill in. */
function restoreUnacked(state: State, { place, held, messages }: StoredUnacked): void {
  const channel = channelAt(state, place);
  const { vhost } = channel.connection;
  const deleted = new Queue(vhost, "", deletedQueue, state.overflow);
  deleted.isDeleted = true;
  const left = consumerOf(channel, "");
  const unpacked = unpackMessages(messages);
  for (const [i, [tag, name, consumer]] of held.entries()) {
    const queue = name === null ? deleted : vhost.queues.get(name)!;
    queue.unacked++;
    const by = consumer === null ? undefined : (channel.consumers.get(consumer) ?? left);
    channel.unacked.set(tag, { queue, message: unpacked[i]!, consumer: by });
  }
}

const deletedQueue = {
  flags: { durable: false, autoDelete: false, arguments: new Map() },
  settings: queueSettings("", new Map()),
  owner: undefined,
  node: "",
};

function consumerOf(channel: Channel, tag: string): Consumer {
  const nothing = { noAck: false, exclusive: false, priority: 0, prefetch: 0, delivered: 0 };
  return { ...nothing, tag, channel, queue: undefined, isReady: false };
}

function restoreConsumer(state: State, record: StoredConsumer, seats: Map<Queue, Consumer[]>): void {
  const channel = channelAt(state, record.place);
  const queue = record.queue === null ? undefined : state.vhost(record.vhost).queues.get(record.queue)!;
  const consumer = channel.consumers.get(record.consumer.tag)!;
  Object.assign(consumer, record.consumer, { queue, isReady: record.seat >= 0 });
  if (queue === undefined) {
    state.replyConsumers.set(replyAddressOf(channel), consumer);
    return;
  }
  queue.consumers.add(consumer);
  if (record.isActive) queue.active = consumer;
  const seated = seats.get(queue) ?? [];
  seats.set(queue, seated);
  if (record.seat >= 0) seated[record.seat] = consumer;
}

function laneQueue(state: State, { vhost, of }: Pick<StoredMessages, "vhost" | "of">): Queue {
  return state.vhost(vhost).queues.get(of)!;
}

function restoreMessages(state: State, record: StoredMessages): void {
  const { lane, isReturned, count, bytes, messages } = record;
  const queue = laneQueue(state, record);
  if (isReturned) for (const message of unpackMessages(messages)) queue.requeue(message);
  else queue.addSegment(lane, { segment: state.overflow.write(messages), count, bytes });
}

function restoreSegments(state: State, record: StoredSegments, overflow: DurableOverflow): void {
  const queue = laneQueue(state, record);
  const reader = new Reader(record.parcels);
  while (!reader.isAtEnd) {
    const [count, bytes] = [reader.u32(), reader.u64()];
    queue.addSegment(record.lane, { segment: overflow.readLocation(reader), count, bytes });
  }
}
