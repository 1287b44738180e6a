import { deleteOldest } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import type { Channel, Clock, Codec, NodeId } from "@coterie/ports";
import { PublishKind, type PublishMessage } from "../gen/publish.ts";
import { encodeAlone } from "../wire/encode-alone.ts";
import { PrefixIndex } from "./prefix-index.ts";

interface Subscriber {
  readonly id: NodeId;
  /** Identifies this subscription. A subscriber that returns after its lease has expired gets a new id and a new sequence. */
  readonly incarnation: number;
  readonly token: number;
  /** Above `prefixesMax`, only the empty prefix. The subscriber then filters the topics itself. */
  prefixes: ReadonlySet<string>;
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
  readonly #byPrefix: PrefixIndex<Subscriber> = new PrefixIndex();
  /** The last message of each topic, least recently changed first. */
  readonly #retained = new Map<string, Uint8Array>();
  readonly #writer = new FastWriter();
  /** No lease ends before this time. */
  #nextExpiry: number = Number.POSITIVE_INFINITY;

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
    this.#removeExpired();
    let sent = 0;
    for (const subscriber of this.#byPrefix.matching(topic)) if (this.#send(subscriber, topic, body)) sent++;
    return sent;
  }

  /** Replaces a subscriber's prefixes, and sends it the retained messages that match a new prefix or subscription. */
  subscribe(from: NodeId, { prefixes: wanted, subscription, topic: added, token }: PublishMessage): void {
    const { leaseMs, subscribersMax, prefixesMax, retainedMax } = this.#bounds;
    const known = this.#subscribers.get(from);
    if (wanted.length === 0) {
      if (known?.token === token) this.#remove(known);
      return;
    }
    if (known === undefined && this.#subscribers.size >= subscribersMax) return;
    if (known !== undefined && known.token !== token) this.#remove(known);
    const subscriber: Subscriber =
      known?.token === token
        ? known
        : {
            id: from,
            incarnation: this.#nextIncarnation(),
            token,
            prefixes: new Set(),
            served: [],
            sequence: 0,
            leaseEnds: 0,
          };
    const had = new Set(subscriber.served);
    const fresh = wanted.filter((prefix) => !had.has(prefix));
    this.#setPrefixes(subscriber, new Set(wanted.length > prefixesMax ? [""] : wanted));
    subscriber.served = retainedMax > 0 ? wanted : [];
    subscriber.leaseEnds = this.#clock.now() + leaseMs;
    this.#nextExpiry = Math.min(this.#nextExpiry, subscriber.leaseEnds);
    this.#subscribers.set(from, subscriber);
    if (fresh.length === 0 && (subscription === 0 || !wanted.includes(added))) return;
    for (const [topic, body] of this.#retained) {
      const matching = fresh.filter((prefix) => topic.startsWith(prefix));
      if (matching.length > 0 || (subscription > 0 && topic.startsWith(added)))
        this.#send(subscriber, topic, body, subscription, matching);
    }
  }

  #setPrefixes(subscriber: Subscriber, prefixes: ReadonlySet<string>): void {
    const before = subscriber.prefixes;
    for (const prefix of before) if (!prefixes.has(prefix)) this.#byPrefix.delete(prefix, subscriber);
    for (const prefix of prefixes) if (!before.has(prefix)) this.#byPrefix.add(prefix, subscriber);
    subscriber.prefixes = prefixes;
  }

  #remove(subscriber: Subscriber): void {
    this.#setPrefixes(subscriber, new Set());
    this.#subscribers.delete(subscriber.id);
  }

  #removeExpired(): void {
    const now = this.#clock.now();
    if (now < this.#nextExpiry) return;
    this.#nextExpiry = Number.POSITIVE_INFINITY;
    for (const subscriber of this.#subscribers.values())
      if (subscriber.leaseEnds <= now) this.#remove(subscriber);
      else this.#nextExpiry = Math.min(this.#nextExpiry, subscriber.leaseEnds);
  }

  #send(
    subscriber: Subscriber,
    topic: string,
    body: Uint8Array,
    subscription = 0,
    prefixes: string[] = [],
  ): boolean {
    // The sequence number grows even if the message is dropped, so that the subscriber notices the gap.
    subscriber.sequence = (subscriber.sequence + 1) >>> 0;
    const { id, incarnation, token, sequence } = subscriber;
    const kind = PublishKind.PUBLICATION;
    return this.#channel.send(id, {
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
