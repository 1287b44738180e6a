import type { Delivery, Sender, Typed } from "rhea";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import type { Content } from "../core/model.ts";
import { replyTo } from "../core/publishing/publishing.ts";
import { type LinkAddress, missingTarget, parseAddress } from "./addresses.ts";
import type { Call, Link, LinkConnection, Outcome } from "./link.ts";
import { StreamFilters } from "./stream-filters.ts";
import { toAmqp1 } from "./translation.ts";

/** The largest number of unacknowledged messages per link, regardless of the client's credit. */
const heldMax = 1_000;
const settled = 1;
/** With this capability, a dynamic source asks for direct reply-to. */
const volatileQueue = "rabbitmq:volatile-queue";

/** The outcome of a message that the client settles without one. */
function defaultOutcomeOf({ source }: Sender): Outcome {
  const kind = (source?.default_outcome as Typed | undefined)?.descriptor?.value;
  if (kind === undefined || kind === 0x24 || kind === "amqp:accepted:list") return "accepted";
  return kind === 0x25 || kind === "amqp:rejected:list" ? "rejected" : "released";
}

/**
 * A link on which a client consumes messages. The link's prefetch count is the number of unacknowledged messages plus the
 * client's remaining credit. While the prefetch count is 0, the link has no consumer, so that other clients get the messages.
 * A consumer stays if its end would have other effects, and gets nothing meanwhile. Only a stream's consumer reads one ahead.
 */
export class ConsumerLink implements Link {
  readonly link: Sender;
  readonly #connection: LinkConnection;
  readonly #channel: number;
  /** Delivery tags of unacknowledged messages. */
  readonly #unsettled: Map<Delivery, number> = new Map();
  readonly #isSettled: boolean;
  #queue = "";
  readonly #filters: StreamFilters;
  #isStream = false;
  /** Why the link is refused unless its queue is a stream. It takes no message until that is known. */
  #needsStream: string | undefined;
  /** Messages that wait for credit. */
  readonly #ahead: (readonly [tag: number, message: Buffer])[] = [];
  #credit = 0;
  #limit = 0;
  #isConsuming = false;
  /** While draining: how many `basic.qos-ok` are still expected. The last one arrives after all available messages. */
  #draining = 0;

  constructor(connection: LinkConnection, channel: number, link: Sender) {
    this.link = link;
    this.#connection = connection;
    this.#channel = channel;
    this.#filters = new StreamFilters(link.source?.filter);
    if (this.#filters.hasConditions) this.#needsStream = "Only streams support property filters.";
    this.#isSettled = link.snd_settle_mode === settled;
    // Makes rhea send messages as settled.
    if (this.#isSettled)
      Object.assign((link as unknown as { readonly local: { readonly attach: object } }).local.attach, {
        snd_settle_mode: settled,
      });
    this.#begin();
  }

  #begin(): void {
    const { source } = this.link;
    const connection = this.#connection;
    if (source?.dynamic && [source.capabilities].flat().includes(volatileQueue)) return this.#beginReplies();
    if (source?.dynamic) {
      this.#queue = connection.newName();
      this.link.set_source({ address: this.#queue, dynamic: true });
      return connection.declare(this.#channel, this.#queue, true);
    }
    const address: LinkAddress | undefined = parseAddress(source?.address, connection.topology.vhost);
    if (address === undefined) return connection.rejectAddress(this);
    if (this.#filters.hasSql) return this.#refuse("SQL filters are not supported. Use property filters.");
    if (source.distribution_mode === "copy" && "queue" in address)
      this.#needsStream =
        "Only streams can be browsed. To take messages from this queue, set no distribution mode.";
    const filter = this.#filters.applied;
    this.link.set_source({ address: source.address, ...(Object.keys(filter).length > 0 && { filter }) });
    if ("queue" in address) {
      this.#queue = address.queue;
      return connection.declareIfMissing(this.#channel, address);
    }
    this.#queue = connection.newName();
    connection.declare(this.#channel, this.#queue, true);
    const { exchange, key = "#" } = address;
    const binding = { queue: this.#queue, exchange, key, nowait: true, arguments: new Map() };
    connection.call(this.#channel, "queue.bind", binding);
  }

  #beginReplies(): void {
    const address = `/queues/${replyTo}.${this.#connection.salt}.${this.#channel}`;
    this.#queue = replyTo;
    this.link.set_source({ address, dynamic: true, capabilities: [volatileQueue] });
    this.#connection.call(this.#channel, "basic.consume", { ...consume, queue: replyTo, noAck: true });
  }

  /** The log has reached the link's attachment. */
  #onOpen(): void {
    const { vhost } = this.#connection.topology;
    const missing = missingTarget(vhost, parseAddress(this.link.source?.address, vhost));
    if (missing !== undefined) return this.link.close(missing);
    this.#isStream = vhost?.queues.get(this.#queue)?.settings.type === "stream";
    if (this.#isStream) {
      this.#updatePrefetch();
      if (this.#needsStream !== undefined && this.#draining > 0) this.drain();
    } else if (this.#needsStream !== undefined) this.#refuse(this.#needsStream);
  }

  #refuse(description: string): void {
    this.link.close({ condition: "amqp:not-implemented", description });
  }

  /** The client has changed its credit. */
  flow(): void {
    this.#credit = (this.link as unknown as { readonly credit: number }).credit;
    while (this.#credit > 0 && this.#ahead.length > 0) this.#transfer(...this.#ahead.shift()!);
    this.#updatePrefetch();
  }

  /** The client requests all messages that are available now, and a notification when there are no more. */
  drain(): void {
    this.#draining = 2;
    if (this.#needsStream !== undefined && !this.#isStream) return;
    // The first request lets the broker deliver more messages. They arrive before the response to the second request.
    const prefetch = { size: 0, count: this.#limit, global: true };
    for (let i = 0; i < this.#draining; i++) this.#connection.call(this.#channel, "basic.qos", prefetch);
  }

  /** Whether the end of the consumer would lose its offset or its turn, or delete its queue. */
  get #stays(): boolean {
    if (this.#isStream) return true;
    const queue = this.#isConsuming ? this.#connection.topology.vhost?.queues.get(this.#queue) : undefined;
    if (queue === undefined) return false;
    const { singleActive, expiresMs } = queue.settings;
    return queue.flags.autoDelete || singleActive || Number.isFinite(expiresMs);
  }

  /** Updates the prefetch count. `ends`: the methods that cause the update, which go into the same log entry. */
  #updatePrefetch(...ends: readonly Call[]): void {
    if (this.#queue === "" || this.#queue === replyTo) return;
    if (this.#needsStream !== undefined && !this.#isStream) return;
    const limit = Math.min(heldMax, Math.max(this.#credit + this.#unsettled.size, this.#isStream ? 1 : 0));
    const isConsuming = limit > 0 || this.#stays;
    const calls: Call[] = [];
    if (isConsuming && limit !== this.#limit)
      calls.push(["basic.qos", { size: 0, count: limit, global: true }]);
    if (isConsuming && !this.#isConsuming)
      calls.push(["basic.consume", { ...consume, queue: this.#queue, arguments: this.#filters.arguments }]);
    if (!isConsuming && this.#isConsuming) calls.push(["basic.cancel", { tag: consume.tag, nowait: true }]);
    this.#limit = limit;
    this.#isConsuming = isConsuming;
    this.#connection.callAll(this.#channel, [...calls, ...ends]);
  }

  onMethod<Name extends MethodName>(name: Name, args: Arguments<Name>, content?: Content): void {
    if (name === "channel.open-ok") this.#onOpen();
    if (name === "basic.deliver") this.#deliver(args as Arguments<"basic.deliver">, content!);
    if (name === "basic.cancel")
      this.link.close({ condition: "amqp:resource-deleted", description: "The queue was deleted." });
    if (name !== "basic.qos-ok" || this.#draining === 0 || --this.#draining > 0) return;
    this.#credit = 0;
    this.link.set_drained(true);
    // rhea sends its output by itself only when it receives data from the client.
    (this.link.connection as unknown as { _register(): void })._register();
    this.#updatePrefetch();
  }

  #deliver({ tag, exchange, key }: Arguments<"basic.deliver">, content: Content): void {
    // The message is requeued when the client confirms that the link is detached.
    if (!this.link.is_open()) return;
    const message = toAmqp1(content, { exchange, key, returns: content.returns ?? 0 });
    if (this.#isStream && !this.#filters.matches(message))
      return this.#connection.call(this.#channel, "basic.ack", { tag, multiple: false });
    // Direct replies have no queue to wait in. As in RabbitMQ, they are dropped if the client has no credit.
    if (this.#credit > 0 || !(this.#stays || this.#queue === replyTo)) this.#transfer(tag, message);
    else if (this.#stays) this.#ahead.push([tag, message]);
  }

  #transfer(tag: number, message: Buffer): void {
    const delivery = this.link.send(message, undefined, 0);
    this.#credit--;
    if (this.#isSettled) this.#updatePrefetch(["basic.ack", { tag, multiple: false }]);
    else this.#unsettled.set(delivery, tag);
  }

  /** The client has settled a message. */
  onOutcome(delivery: Delivery, how: Outcome = defaultOutcomeOf(this.link)): void {
    const tag = this.#unsettled.get(delivery);
    if (tag === undefined) return;
    this.#unsettled.delete(delivery);
    if (!delivery.remote_settled) delivery.update(true);
    this.#updatePrefetch(
      how === "accepted"
        ? ["basic.ack", { tag, multiple: false }]
        : ["basic.nack", { tag, multiple: false, requeue: how === "released" }],
    );
  }
}

const consume = {
  tag: "link",
  noLocal: false,
  noAck: false,
  exclusive: false,
  nowait: true,
  arguments: new Map(),
} as const;
