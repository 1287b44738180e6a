import { deleteOldest } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import type { Channel, Clock, Codec, NodeId } from "@coterie/ports";
import { PublishKind, type PublishMessage } from "../gen/publish.ts";
import { encodeAlone } from "../wire/encode-alone.ts";

interface Subscriber {
  /** Identifies this subscription. A subscriber that returns after its lease has expired gets a new id and a new sequence. */
  readonly incarnation: number;
  readonly token: number;
  /** Above `prefixesMax`, only the empty prefix. The subscriber then filters the topics itself. */
  prefixes: readonly string[];
  /** The prefixes whose retained messages were sent. Empty if the publisher retains none. */
  served: readonly string[];
  sequence: number;
  leaseEnds: number;
}

export interface PublisherBounds {
  /** The lease of a subscription. Subscribers renew it three times per lease. Default: 15,000 ms. */
  readonly leaseMs: number;
  /** The number of topics whose last message is stored for later subscribers. Default: 0. */
  readonly retainedMax: number;
  /** The maximum number of subscribers of one publisher. Default: 4,096. */
  readonly subscribersMax: number;
  /** A subscriber with more prefixes is sent all topics, and filters them itself. Default: 256. */
  readonly prefixesMax: number;
}

/** Sends each message to the subscribers of its topic. */
export class Publisher<Message> {
  readonly #channel: Channel<PublishMessage>;
  readonly #codec: Codec<Message>;
  readonly #clock: Clock;
  readonly #bounds: PublisherBounds;
  readonly #nextIncarnation: () => number;
  readonly #subscribers = new Map<NodeId, Subscriber>();
  /** The last message of each topic, least recently changed first. */
  readonly #retained = new Map<string, Uint8Array>();
  readonly #writer = new FastWriter();

  constructor(
    channel: Channel<PublishMessage>,
    codec: Codec<Message>,
    clock: Clock,
    bounds: PublisherBounds,
    nextIncarnation: () => number,
  ) {
    this.#channel = channel;
    this.#codec = codec;
    this.#clock = clock;
    this.#bounds = bounds;
    this.#nextIncarnation = nextIncarnation;
  }

  get subscribers(): number {
    return this.#subscribers.size;
  }

  /** Encodes the message once and sends it to all subscribers of the topic. Returns the number of subscribers reached. */
  publish(topic: string, message: Message): number {
    const body = encodeAlone(this.#codec, message, this.#writer);
    this.#retain(topic, body);
    const now = this.#clock.now();
    let sent = 0;
    for (const [id, subscriber] of this.#subscribers)
      if (subscriber.leaseEnds <= now) this.#subscribers.delete(id);
      else if (subscriber.prefixes.some((prefix) => topic.startsWith(prefix)))
        if (this.#send(id, subscriber, topic, body)) sent++;
    return sent;
  }

  /** Replaces a subscriber's prefixes, and sends it the retained messages that match a new prefix or subscription. */
  subscribe(from: NodeId, { prefixes: wanted, subscription, topic: added, token }: PublishMessage): void {
    const { leaseMs, subscribersMax, prefixesMax, retainedMax } = this.#bounds;
    const known = this.#subscribers.get(from);
    if (wanted.length === 0) {
      if (known?.token === token) this.#subscribers.delete(from);
      return;
    }
    if (known === undefined && this.#subscribers.size >= subscribersMax) return;
    const subscriber: Subscriber =
      known?.token === token
        ? known
        : {
            incarnation: this.#nextIncarnation(),
            token,
            prefixes: [],
            served: [],
            sequence: 0,
            leaseEnds: 0,
          };
    const had = new Set(subscriber.served);
    const fresh = wanted.filter((prefix) => !had.has(prefix));
    subscriber.prefixes = wanted.length > prefixesMax ? [""] : wanted;
    subscriber.served = retainedMax > 0 ? wanted : [];
    subscriber.leaseEnds = this.#clock.now() + leaseMs;
    this.#subscribers.set(from, subscriber);
    if (fresh.length === 0 && (subscription === 0 || !wanted.includes(added))) return;
    for (const [topic, body] of this.#retained) {
      const matching = fresh.filter((prefix) => topic.startsWith(prefix));
      if (matching.length > 0 || (subscription > 0 && topic.startsWith(added)))
        this.#send(from, subscriber, topic, body, subscription, matching);
    }
  }

  #send(
    to: NodeId,
    subscriber: Subscriber,
    topic: string,
    body: Uint8Array,
    subscription = 0,
    prefixes: string[] = [],
  ): boolean {
    // The sequence number grows even if the message is dropped, so that the subscriber notices the gap.
    subscriber.sequence = (subscriber.sequence + 1) >>> 0;
    const { incarnation, token, sequence } = subscriber;
    const kind = PublishKind.PUBLICATION;
    return this.#channel.send(to, {
      kind,
      incarnation,
      token,
      sequence,
      topic,
      body,
      prefixes,
      subscription,
    });
  }

  #retain(topic: string, body: Uint8Array): void {
    if (this.#bounds.retainedMax === 0) return;
    this.#retained.delete(topic);
    this.#retained.set(topic, body);
    if (this.#retained.size > this.#bounds.retainedMax) deleteOldest(this.#retained);
  }
}
