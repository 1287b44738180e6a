import type { Arguments, MethodName } from "../amqp/methods.ts";
import type { Table } from "../amqp/table.ts";
import type { ClientDetails } from "./access/details.ts";
import type { Message } from "./message.ts";
import type { QueueSettings } from "./queues/queue-settings.ts";
import type { Binding, BindingTarget, Exchange } from "./routing/exchange.ts";
import { Fifo } from "./storage/fifo.ts";
import { Lane, type PackedSegment } from "./storage/lane.ts";
import type { Overflow } from "./storage/overflow.ts";
import { earlierOf } from "./storage/timed-messages.ts";

// Clients and queues are defined in one file, because their types refer to each other.

/** One incarnation of a node. When an incarnation ends, its client connections end too. */
export interface Node {
  readonly id: string;
  /** The number of this incarnation. Later incarnations have higher numbers. Snapshots contain the name of this field. */
  readonly life: number;
  /** The number of the node's latest entry in the log. */
  number: number;
  /** The log time after which the node counts as lost. */
  expiresAt: number;
  isOver: boolean;
  readonly connections: Map<number, Connection>;
}

export interface Vhost {
  readonly name: string;
  readonly exchanges: Map<string, Exchange>;
  readonly queues: Map<string, Queue>;
}

export interface Connection {
  readonly node: Node;
  readonly number: number;
  readonly vhost: Vhost;
  readonly user: string;
  /** Makes the names that the broker generates for this client unique. */
  readonly salt: string;
  /** The client's address, for display. */
  readonly name: string;
  /** Whether the client accepts `basic.cancel` when a queue that it consumes from is deleted. */
  readonly hearsCancel: boolean;
  /** Since version 3 of the rules. */
  readonly about?: ClientDetails;
  readonly channels: Map<number, Channel>;
  /** The client's exclusive queues, which are deleted with the connection. */
  readonly queues: Set<Queue>;
  /** Bytes of deliveries that the client's node has not yet reported as sent. */
  unsent: number;
  /** The number of names generated for this client. */
  names: number;
}

export interface Channel {
  readonly connection: Connection;
  readonly number: number;
  /** In the order in which their queues may use the prefetch count of the whole channel. */
  readonly consumers: Map<string, Consumer>;
  /** Unacknowledged messages by delivery tag. */
  readonly unacked: Map<number, UnackedMessage>;
  lastTag: number;
  /** Prefetch count for new consumers; 0: unlimited. */
  prefetch: number;
  /** Prefetch count of the whole channel; 0: unlimited. */
  prefetchOfAll: number;
  /** Unacknowledged messages that were delivered to consumers, not fetched with `basic.get`. */
  delivered: number;
  mode: "plain" | "confirm" | "tx";
  /** Messages published since `confirm.select`. */
  published: number;
  /** The queue declared last, which clients may refer to by an empty name. */
  lastQueue: string;
}

export interface Consumer {
  readonly tag: string;
  readonly channel: Channel;
  /** Undefined for a consumer of `amq.rabbitmq.reply-to`. */
  readonly queue: Queue | undefined;
  readonly noAck: boolean;
  readonly exclusive: boolean;
  readonly priority: number;
  readonly prefetch: number;
  delivered: number;
  /** Whether the consumer is in its queue's list of ready consumers. */
  isReady: boolean;
  /** Only for a consumer of a stream. */
  readonly cursor?: StreamCursor;
}

/** Where a consumer reads a stream, and which messages it wants. */
export interface StreamCursor {
  /** The position of the next message. */
  position: number;
  /** The wanted values of the header `x-stream-filter-value`; null: all messages. */
  readonly filter: readonly string[] | null;
  /** Whether the filter lets messages without that header pass. */
  readonly matchesUnfiltered: boolean;
  /** The log time at which a paused search for the filter goes on; 0: not paused. */
  resumesAt: number;
}

export interface UnackedMessage {
  readonly queue: Queue;
  readonly message: Message;
  /** Undefined if the message was fetched with `basic.get`. */
  readonly consumer: Consumer | undefined;
}

/** Receives everything that the state machine sends to clients. */
export interface ClientOutput {
  send<Name extends MethodName>(
    connection: Connection,
    channel: number,
    name: Name,
    args: Arguments<Name>,
    content?: Content,
  ): void;
  /** Confirms or rejects a publish. `published` is the publish's number on the channel. */
  confirm(channel: Channel, published: number, isAccepted: boolean): void;
  /** A node was declared lost. It may still be running. */
  nodeEnded(node: Node): void;
  /** A snapshot has replaced the state. Everything that the skipped entries would have sent to clients is lost. */
  stateReplaced(): void;
}

/** A delivery from a queue also has `returns`. */
export type Content = Pick<Message, "properties" | "body"> & Partial<Pick<Message, "returns" | "position">>;

/** The number of bytes that a delivery adds to `Connection.unsent`. */
export function costOf({ properties, body }: Content): number {
  return properties.length + body.length + 100;
}

export interface QueueFlags {
  readonly durable: boolean;
  readonly autoDelete: boolean;
  readonly arguments: Table;
}

export class Queue implements BindingTarget {
  readonly vhost: Vhost;
  readonly name: string;
  readonly flags: QueueFlags;
  /** The settings by the queue's arguments alone. */
  readonly declared: QueueSettings;
  /** The settings by the queue's arguments and policies. */
  settings: QueueSettings;
  /** The connection that declared the queue as exclusive. */
  readonly owner: Connection | undefined;
  /** The node where the queue was declared. A transient queue is deleted if that node is the last to stop. */
  readonly node: string;
  readonly incoming: Set<Binding> = new Set();
  readonly consumers: Set<Consumer> = new Set();
  /** Consumers that can receive a message, in delivery order. */
  readonly readyConsumers: Fifo<Consumer> = new Fifo();
  /** The consumer that receives messages, if the queue has a single active consumer. */
  active: Consumer | undefined;
  /** The number of delivered, unacknowledged messages. */
  unacked = 0;
  /** Total body size of the messages in the queue. */
  bytes = 0;
  size = 0;
  lastPosition = 0;
  /** Whether the queue was deleted. Clients may still hold unacknowledged messages from the queue. */
  isDeleted = false;
  /** The log time when the queue was last used, for `x-expires`. In a stream: when retention was last applied. */
  usedAt = 0;
  /** The log time for which the queue's timer is set. */
  dueAt: number = Number.POSITIVE_INFINITY;
  readonly totals: { published: number; delivered: number; acknowledged: number } = {
    published: 0,
    delivered: 0,
    acknowledged: 0,
  };
  /** One lane for each priority, the highest first. */
  readonly lanes: readonly Lane[];

  constructor(
    vhost: Vhost,
    name: string,
    about: {
      readonly flags: QueueFlags;
      readonly settings: QueueSettings;
      readonly owner: Connection | undefined;
      readonly node: string;
    },
    overflow: Overflow,
  ) {
    this.vhost = vhost;
    this.name = name;
    this.flags = about.flags;
    this.declared = about.settings;
    this.settings = about.settings;
    this.owner = about.owner;
    this.node = about.node;
    this.lanes = Array.from({ length: about.settings.priorityMax + 1 }, () => new Lane(overflow));
  }

  get isStream(): boolean {
    return this.declared.type === "stream";
  }

  /** Adds all consumers to the list of ready ones, because a stream has a new message for each. */
  wakeConsumers(): void {
    for (const consumer of this.consumers) {
      if (!consumer.isReady) this.readyConsumers.push(consumer);
      consumer.isReady = true;
    }
  }

  laneOf(priority: number): Lane {
    return this.lanes[Math.max(0, this.settings.priorityMax - priority)]!;
  }

  get first(): Message | undefined {
    return this.size === 0 ? undefined : this.lanes.find((lane) => lane.size > 0)?.first;
  }

  /** The message that expires first, of those that `remove` can take. */
  get earliest(): Message | undefined {
    let found: Message | undefined;
    for (const lane of this.lanes) if (lane.size > 0) found = earlierOf(found, lane.earliest);
    return found;
  }

  /** Returns the first `count` messages without removing them. */
  peek(count: number): Message[] {
    const found: Message[] = [];
    for (const lane of this.lanes)
      for (const message of lane.messages()) {
        if (found.length >= count) return found;
        found.push(message);
      }
    return found;
  }

  push(message: Omit<Message, "position">, expiresInAnyOrder: boolean): void {
    const placed = { ...message, position: ++this.lastPosition };
    this.#count(placed, 1);
    this.laneOf(placed.priority).push(placed, expiresInAnyOrder);
  }

  /** Restores a message that expires before messages ahead of it. */
  addEarly(message: Message): void {
    this.#count(message, 1);
    this.laneOf(message.priority).early.add(message);
  }

  /** Removes the message `first` or `earliest`. */
  remove(message: Message): Message {
    this.laneOf(message.priority).remove(message);
    return this.#taken(message);
  }

  requeue(message: Message): void {
    this.#count(message, 1);
    this.laneOf(message.priority).requeue(message);
  }

  shift(): Message {
    return this.#taken(this.lanes.find((lane) => lane.size > 0)!.shift()!);
  }

  /** Removes the first message of the lowest priority. */
  dropOne(): Message {
    return this.#taken(this.lanes.findLast((lane) => lane.size > 0)!.shift()!);
  }

  #taken(message: Message): Message {
    this.#count(message, -1);
    return message;
  }

  #count(message: Message, by: 1 | -1): void {
    this.size += by;
    this.bytes += by * message.body.length;
  }

  /** Appends a segment that is already in the overflow store. */
  addSegment(lane: number, packed: PackedSegment): void {
    this.lanes[lane]!.addSegment(packed);
    this.size += packed.count;
    this.bytes += packed.bytes;
  }

  clear(): number {
    const { size } = this;
    for (const lane of this.lanes) lane.clear();
    this.size = 0;
    this.bytes = 0;
    return size;
  }
}
