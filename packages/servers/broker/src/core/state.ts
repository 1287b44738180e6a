import type { LogPosition } from "@coterie/state-machine";
import { AmqpError } from "../amqp/codes.ts";
import { Access } from "./access/access.ts";
import { Downtime } from "./downtime.ts";
import type { Entry } from "./entries.ts";
import type { DelayedMessage, Message } from "./message.ts";
import type { ClientOutput, Consumer, Node, Queue, Vhost } from "./model.ts";
import { MqttState } from "./mqtt/mqtt-state.ts";
import { applyPolicies } from "./queues/queue-policies.ts";
import { Exchange, type ExchangeType } from "./routing/exchange.ts";
import type { Overflow } from "./storage/overflow.ts";
import { TimedMessages } from "./storage/timed-messages.ts";
import { streamDueAt } from "./streams/stream-timers.ts";
import { Tree } from "./tree.ts";

const given: readonly (readonly [string, ExchangeType])[] = [
  ["", "direct"],
  ["amq.direct", "direct"],
  ["amq.fanout", "fanout"],
  ["amq.topic", "topic"],
  ["amq.headers", "headers"],
  ["amq.match", "headers"],
];

/** The time at which a queue or its next message expires. */
interface Timer {
  readonly at: number;
  readonly queue: Queue;
}

/** The replicated state of a broker. */
export class State {
  /** Log time of the last entry. */
  time = 0;
  /** The clock of the node that wrote the last entry, in milliseconds since 1970. */
  wall = 0;
  /** The most that a node's clock has been ahead of log time. Log time stops without a leader, but delays must go on. */
  wallOffset = 0;
  readonly downtime: Downtime = new Downtime();
  /** The version of the broker's rules that applies: see `latestRules`. */
  rules = 0;
  readonly nodes: Map<string, Node> = new Map();
  readonly vhosts: Map<string, Vhost> = new Map();
  readonly access: Access = new Access();
  /** Consumers of `amq.rabbitmq.reply-to`, by their reply address. */
  readonly replyConsumers: Map<string, Consumer> = new Map();
  /** Queues that have changed since the last operation. */
  readonly changedQueues: Set<Queue> = new Set();
  /** Queues with an `x-content-type`. */
  readonly queuesWithFormat: Set<Queue> = new Set();
  /** The messages in all delayed exchanges. */
  readonly delayed: TimedMessages<DelayedMessage> = new TimedMessages();
  readonly mqtt: MqttState = new MqttState();
  readonly overflow: Overflow;
  output: ClientOutput;
  readonly #timers = new Tree<Timer, undefined>(
    undefined,
    (a, b) =>
      a.at - b.at || compare(a.queue.vhost.name, b.queue.vhost.name) || compare(a.queue.name, b.queue.name),
  );

  constructor(overflow: Overflow, output: ClientOutput) {
    this.overflow = overflow;
    this.output = output;
  }

  /** Creates the vhost with its predeclared exchanges on first use. */
  vhost(name: string): Vhost {
    const known = this.vhosts.get(name);
    if (known !== undefined) return known;
    const vhost = newVhost(name);
    this.vhosts.set(name, vhost);
    applyPolicies(this, vhost);
    return vhost;
  }

  /** The clock by which messages expire. Unlike log time, it goes on while the broker is down. */
  get expiryTime(): number {
    return this.time + this.downtime.totalMs;
  }

  /** Advances the clocks to those of an entry. */
  advance({ node, wall }: Entry, { time, term }: LogPosition): void {
    this.time = time;
    this.wall = Math.max(this.wall, wall);
    if (this.rules >= 2) this.wallOffset = Math.max(this.wallOffset, Math.floor(wall - time));
    if (this.rules < 6) return;
    const { totalMs } = this.downtime;
    const isAlone = (): boolean =>
      this.nodes.values().every(({ id, expiresAt }) => id === node || expiresAt <= time);
    this.downtime.observe(node, wall, time, term, isAlone);
    // Timers are in log time, because an unused queue must not expire while its clients cannot connect.
    if (this.downtime.totalMs > totalMs) this.scheduleAll();
  }

  /** The log time at which the next queue timer, delayed message or MQTT session is due. */
  get nextDue(): number {
    return Math.min(
      this.#timers.minKey()?.at ?? Number.POSITIVE_INFINITY,
      this.nextDelayed,
      this.mqtt.nextDue,
    );
  }

  /** The log time at which the next delayed message is due. */
  get nextDelayed(): number {
    return (this.delayed.earliest?.expiresAt ?? Number.POSITIVE_INFINITY) - this.wallOffset;
  }

  /** Whether messages expire behind the queue's head too. That takes memory, and matters only if they become dead letters. */
  expiresInAnyOrder(queue: Queue): boolean {
    return this.rules >= 2 && queue.settings.deadLetterExchange !== undefined;
  }

  nextToExpire(queue: Queue): Message | undefined {
    return this.expiresInAnyOrder(queue) ? queue.earliest : queue.first;
  }

  /** Sets the timers of all queues. */
  scheduleAll(): void {
    for (const { queues } of this.vhosts.values()) for (const queue of queues.values()) this.schedule(queue);
  }

  /** Sets the queue's timer. Call this after each change to the queue. */
  schedule(queue: Queue): void {
    const isUsed = queue.consumers.size > 0;
    const at = queue.isStream
      ? streamDueAt(queue)
      : Math.min(
          (this.nextToExpire(queue)?.expiresAt ?? Number.POSITIVE_INFINITY) - this.downtime.totalMs,
          isUsed ? Number.POSITIVE_INFINITY : queue.usedAt + queue.settings.expiresMs,
        );
    if (at === queue.dueAt) return;
    this.unschedule(queue);
    queue.dueAt = at;
    if (at < Number.POSITIVE_INFINITY) this.#timers.set({ at, queue }, undefined);
  }

  unschedule(queue: Queue): void {
    if (queue.dueAt < Number.POSITIVE_INFINITY) this.#timers.delete({ at: queue.dueAt, queue });
    queue.dueAt = Number.POSITIVE_INFINITY;
  }

  /** A queue whose timer is due, if there is one. */
  get due(): Queue | undefined {
    const timer = this.#timers.minKey();
    return timer !== undefined && timer.at <= this.time ? timer.queue : undefined;
  }
}

/** A vhost that has only the predeclared exchanges. */
export function newVhost(name: string): Vhost {
  const vhost: Vhost = { name, exchanges: new Map(), queues: new Map() };
  const settings = { durable: true, autoDelete: false, internal: false, arguments: new Map() };
  for (const [exchange, type] of given)
    vhost.exchanges.set(exchange, new Exchange(exchange, { ...settings, type }, ""));
  return vhost;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Describes a queue or an exchange in error texts for clients. */
export function named(kind: "queue" | "exchange", name: string, vhost: Vhost): string {
  return `${kind} '${name}' in vhost '${vhost.name}'`;
}

export function refuseDefault(exchange: string): void {
  if (exchange === "") throw new AmqpError(403, "operation not permitted on the default exchange");
}

/** Throws `AmqpError`. */
export function exchangeOf(vhost: Vhost, name: string): Exchange {
  const exchange = vhost.exchanges.get(name);
  if (exchange === undefined) throw new AmqpError(404, `no ${named("exchange", name, vhost)}`);
  return exchange;
}
