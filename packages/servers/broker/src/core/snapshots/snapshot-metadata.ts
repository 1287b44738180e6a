import { type Table, writeTable } from "../../amqp/table.ts";
import { Writer } from "../../amqp/writer.ts";
import { packMessages } from "../message.ts";
import type { Channel, Consumer, Node, Queue } from "../model.ts";
import { Exchange } from "../routing/exchange.ts";
import type { State } from "../state.ts";
import type {
  ChannelAddress,
  StoredConsumer,
  StoredNode,
  StoredRecord,
  StoredUnacked,
} from "./snapshot-records.ts";

/** Records of the whole state except the queued messages. */
export function metadataRecords(state: State): readonly StoredRecord[] {
  const { time, wall, rules, wallOffset } = state;
  const later = {
    ...(rules >= 2 && { wallOffset }),
    ...(rules >= 3 && { access: state.access.stored() }),
    ...(rules >= 6 && { downtime: state.downtime.stored() }),
  };
  const metadata: StoredRecord[] = [{ format: 1, time, wall, rules, ...later }];
  const vhosts = [...state.vhosts.values()];
  const queues = vhosts.flatMap((vhost) => [...vhost.queues.values()]);
  for (const node of state.nodes.values()) metadata.push(nodeRecord(node));
  for (const { name: vhost, exchanges } of vhosts)
    for (const { name: exchange, node, settings: given } of exchanges.values()) {
      const settings = { ...given, arguments: tableBytes(given.arguments) };
      metadata.push({ exchange, vhost, node, settings });
    }
  for (const queue of queues) metadata.push(queueRecord(queue));
  for (const { name: vhost, exchanges } of vhosts)
    for (const { name: source, bindings } of exchanges.values())
      for (const { target, key, arguments: table } of bindings) {
        const isQueue = !(target instanceof Exchange);
        metadata.push({ source, vhost, target: target.name, isQueue, key, arguments: tableBytes(table) });
      }
  for (const channel of channelsOf(state)) metadata.push(unackedRecord(channel));
  for (const queue of queues) {
    const ready = queue.readyConsumers.toArray();
    for (const consumer of queue.consumers)
      metadata.push(consumerRecord(consumer, ready.indexOf(consumer), queue.active === consumer));
  }
  for (const channel of channelsOf(state))
    for (const consumer of channel.consumers.values())
      if (consumer.queue === undefined) metadata.push(consumerRecord(consumer, -1, false));
  return metadata;
}

function* channelsOf(state: State): Iterable<Channel> {
  for (const { connections } of state.nodes.values())
    for (const { channels } of connections.values()) yield* channels.values();
}

function addressOf({ connection: { node, number }, number: channel }: Channel): ChannelAddress {
  return [node.id, number, channel];
}

function nodeRecord(node: Node): StoredNode {
  const { connections, ...about } = node;
  return {
    node: about,
    connections: [...connections.values()].map(({ node: _, vhost, channels, queues: __, ...connection }) => ({
      ...connection,
      vhost: vhost.name,
      channels: [...channels.values()].map(({ connection: _, consumers, unacked: __, ...channel }) => ({
        ...channel,
        consumers: [...consumers.keys()],
      })),
    })),
  };
}

function queueRecord(queue: Queue): StoredRecord {
  const { name, vhost, node, owner, flags, lastPosition, usedAt, totals } = queue;
  const latestExpiries = queue.lanes.map(({ latestExpiry }) => latestExpiry);
  return {
    queue: name,
    vhost: vhost.name,
    node,
    owner: owner === undefined ? null : [owner.node.id, owner.number, 0],
    flags: { ...flags, arguments: tableBytes(flags.arguments) },
    lastPosition,
    usedAt,
    totals: { ...totals },
    ...(latestExpiries.some((at) => at > 0) && { latestExpiries }),
  };
}

function consumerRecord(consumer: Consumer, seat: number, isActive: boolean): StoredConsumer {
  const { tag, noAck, exclusive, priority, prefetch, delivered, channel, queue, cursor } = consumer;
  return {
    consumer: {
      tag,
      noAck,
      exclusive,
      priority,
      prefetch,
      delivered,
      ...(cursor && { cursor: { ...cursor } }),
    },
    place: addressOf(channel),
    queue: queue?.name ?? null,
    vhost: queue?.vhost.name ?? "",
    seat,
    isActive,
  };
}

function unackedRecord(channel: Channel): StoredUnacked {
  const held = [...channel.unacked].map(([tag, { queue, consumer }]) => {
    const from = queue.isDeleted ? null : queue.name;
    if (consumer === undefined) return [tag, from, null] as const;
    return [tag, from, channel.consumers.get(consumer.tag) === consumer ? consumer.tag : ""] as const;
  });
  const messages = packMessages([...channel.unacked.values()].map(({ message }) => message));
  return { place: addressOf(channel), held, messages };
}

function tableBytes(table: Table): Uint8Array {
  const writer = new Writer(64);
  writeTable(writer, table);
  return writer.finish();
}
