import type { StoredAccess } from "../access/access.ts";
import type { StoredDowntime } from "../downtime.ts";
import type { DelayedMessage } from "../message.ts";
import type { Channel, Connection, Consumer, Node, Queue, QueueFlags } from "../model.ts";
import type { StoredMqtt } from "../mqtt/mqtt-records.ts";
import type { ExchangeSettings } from "../routing/exchange.ts";

// A snapshot is a list of records, each preceded by its length in 4 bytes: a header, nodes with their clients, exchanges,
// queues, bindings, unacknowledged messages, consumers, and the queued messages. Order is kept wherever it matters, so that
// restored members deliver in the same order as the others. Tables are encoded as on the wire. Field names are part of the
// stored format, including those of `Node`, `Connection`, `Channel` and `Consumer`.

interface SnapshotHeader {
  readonly format: 1;
  readonly time: number;
  readonly wall: number;
  /** A snapshot without it has version 0 of the rules. */
  readonly rules?: number;
  /** Since version 2 of the rules. */
  readonly wallOffset?: number;
  /** Since version 3 of the rules. */
  readonly access?: StoredAccess;
  /** Since version 6 of the rules. */
  readonly downtime?: StoredDowntime;
}

/** Identifies a channel. Channel 0 is the connection itself. */
export type ChannelAddress = readonly [node: string, connection: number, channel: number];

type WithBytes<Thing> = Omit<Thing, "arguments"> & { readonly arguments: Uint8Array };

export interface StoredNode {
  readonly node: Omit<Node, "connections">;
  readonly connections: readonly (Omit<Connection, "node" | "vhost" | "channels" | "queues"> & {
    readonly vhost: string;
    readonly channels: readonly (Omit<Channel, "connection" | "consumers" | "unacked"> & {
      /** Consumer tags, in order. */
      readonly consumers: readonly string[];
    })[];
  })[];
}

interface StoredExchange {
  readonly exchange: string;
  readonly vhost: string;
  readonly node: string;
  readonly settings: WithBytes<ExchangeSettings>;
}

export interface StoredQueue {
  readonly queue: string;
  readonly vhost: string;
  readonly node: string;
  readonly owner: ChannelAddress | null;
  readonly flags: WithBytes<QueueFlags>;
  readonly lastPosition: number;
  readonly usedAt: number;
  readonly totals: Queue["totals"];
  /** `latestExpiry` of each lane, if any is set. Since version 2 of the rules. */
  readonly latestExpiries?: readonly number[];
}

export interface StoredBinding {
  readonly source: string;
  readonly vhost: string;
  readonly target: string;
  readonly isQueue: boolean;
  readonly key: string;
  readonly arguments: Uint8Array;
}

/** The unacknowledged messages of one channel. */
export interface StoredUnacked {
  readonly place: ChannelAddress;
  /** `queue`: null if deleted. `consumer`: "" if cancelled, and null if the message was fetched with `basic.get`. */
  readonly held: readonly (readonly [tag: number, queue: string | null, consumer: string | null])[];
  readonly messages: Uint8Array;
}

export interface StoredConsumer {
  readonly consumer: Omit<Consumer, "channel" | "queue" | "isReady">;
  readonly place: ChannelAddress;
  /** Null for a consumer of `amq.rabbitmq.reply-to`. */
  readonly queue: string | null;
  readonly vhost: string;
  /** The consumer's index in the queue's list of ready consumers; -1: not ready. */
  readonly seat: number;
  readonly isActive: boolean;
}

export interface StoredMessages {
  /** The name of the messages' queue. */
  readonly of: string;
  readonly vhost: string;
  readonly lane: number;
  /** Whether these are requeued messages, which are delivered first. */
  readonly isReturned: boolean;
  readonly count: number;
  /** Total size of the message bodies. */
  readonly bytes: number;
  readonly messages: Uint8Array;
}

/** Queued messages in segments on the node's own disk. These records occur only in the node's own checkpoints. */
export interface StoredSegments {
  /** The name of the messages' queue. */
  readonly of: string;
  readonly vhost: string;
  readonly lane: number;
  /** For each segment: the number of messages, the total size of the message bodies, and the segment's location. */
  readonly parcels: Uint8Array;
}

/** Messages of a queue that expire before messages ahead of them. Since version 2 of the rules. */
interface StoredEarly {
  readonly of: string;
  readonly vhost: string;
  readonly early: Uint8Array;
}

/** Messages in delayed exchanges. Since version 2 of the rules. */
interface StoredDelayed {
  readonly places: readonly DelayedMessage["place"][];
  readonly delayed: Uint8Array;
}

export type StoredRecord =
  | StoredMqtt
  | StoredEarly
  | StoredDelayed
  | SnapshotHeader
  | StoredNode
  | StoredExchange
  | StoredQueue
  | StoredBinding
  | StoredUnacked
  | StoredConsumer
  | StoredMessages
  | StoredSegments;
