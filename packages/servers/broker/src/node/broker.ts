import type { Wait } from "@coterie/ports";
import { readProperties } from "../amqp/properties.ts";
import { FloatValue, shortened, type Value } from "../amqp/table.ts";
import type { Message } from "../core/message.ts";
import type { State } from "../core/state.ts";
import type { BrokerAdmin } from "./access/admin-types.ts";

/** The current state of a queue, and its totals since it was declared. */
export interface QueueReport {
  readonly vhost: string;
  readonly name: string;
  /** Messages in the queue, ready for delivery. */
  readonly messages: number;
  /** Messages that were delivered but not yet acknowledged. */
  readonly held: number;
  readonly consumers: number;
  /** Total body size of the messages in the queue. */
  readonly bytes: number;
  readonly published: number;
  readonly delivered: number;
  readonly acknowledged: number;
}

export interface MessageReport {
  /** The position in the queue. Messages published later have higher positions. */
  readonly position: number;
  readonly exchange: string;
  readonly key: string;
  /** Properties and headers under the names that amqplib uses. Missing properties are omitted. */
  readonly properties: Readonly<Record<string, unknown>>;
  readonly body: Uint8Array;
  /** How often the message was delivered without being acknowledged. */
  readonly returns: number;
}

/** Selects the vhost of a queue. Default: `/`. */
export interface QueuePlace {
  readonly vhost?: string;
}

/** The queues of a broker node in this process. */
export interface Broker extends AsyncDisposable {
  /** The address that clients connect to, such as `127.0.0.1:5672`. */
  readonly address: string;
  /** All queues, from this node's copy of the state. */
  queues(): readonly QueueReport[];
  /**
   * The first messages of a queue, from this node's copy of the state. Does not remove them. Default `limit`: 100.
   * Throws `BrokerCorruptError`.
   */
  messages(queue: string, place?: QueuePlace & { readonly limit?: number }): readonly MessageReport[];
  /** Deletes the undelivered messages of a queue and returns their number. Throws `BrokerRefusedError` and `TimeoutError`. */
  purge(queue: string, place?: QueuePlace & Wait): Promise<number>;
  /**
   * Moves the messages of a queue to another queue, for instance out of a dead-letter queue, and returns their number. Throws
   * `BrokerRefusedError` and `TimeoutError`. After a timeout, some messages may have been moved.
   */
  move(queue: string, target: string, place?: QueuePlace & Wait): Promise<number>;
  /** Named counters and gauges. */
  metrics(): Readonly<Record<string, number>>;
}

/** What `createBroker` resolves with. Only the library creates a handle, and a release may add members to it. */
export interface BrokerHandle extends Broker {
  readonly admin: BrokerAdmin;
  /** The address that MQTT clients connect to. Undefined without the option `mqtt`. */
  readonly mqttAddress: string | undefined;
}

/** A server that accepts the clients of one protocol. */
export interface Listener extends AsyncDisposable {
  readonly address: string;
}

export function queueReports({ vhosts }: State): readonly QueueReport[] {
  return [...vhosts.values()].flatMap(({ name: vhost, queues }) =>
    [...queues.values()].map(({ name, size: messages, unacked: held, consumers, bytes, totals }) => ({
      vhost,
      name,
      messages,
      held,
      consumers: consumers.size,
      bytes,
      ...totals,
    })),
  );
}

export function reportOf({ position, exchange, key, properties, body, returns }: Message): MessageReport {
  const known = Object.entries(readProperties(properties)).map(([name, value]) => [name, plain(value)]);
  return { position, exchange, key, properties: Object.fromEntries(known), body, returns };
}

/** Converts tables to objects, and all numbers to plain numbers. */
export function plain(value: Value): unknown {
  if (value instanceof FloatValue) return value.value;
  if (typeof value === "bigint") return shortened(value);
  if (value instanceof Map) return Object.fromEntries([...value].map(([name, item]) => [name, plain(item)]));
  return Array.isArray(value) ? value.map(plain) : value;
}
