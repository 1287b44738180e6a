import { deleteOldest, emitWarning } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import type { Channel, Clock, Codec, NodeId } from "@coterie/ports";
import { PublishKind, type PublishMessage } from "../gen/publish.ts";
import { encodeAlone } from "../wire/encode-alone.ts";

interface Subscriber {
  /** Identifies this subscription. A subscriber that returns after its lease has expired gets a new id and a new sequence. */
  readonly incarnation: number;
  prefixes: readonly string[];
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
  /** The maximum number of prefixes of one subscriber. Default: 256. */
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
  #hasWarned = false;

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
  subscribe(from: NodeId, { prefixes: wanted, subscription, topic: added }: PublishMessage): void {
    const { leaseMs, subscribersMax, prefixesMax } = this.#bounds;
    const known = this.#subscribers.get(from);
    if (wanted.length === 0) {
      this.#subscribers.delete(from);
      return;
    }
    if (known === undefined && this.#subscribers.size >= subscribersMax) return;
    const prefixes = wanted.slice(0, prefixesMax);
    if (wanted.length > prefixesMax && !this.#hasWarned) {
      this.#hasWarned = true;
      emitWarning(
        `"${from}" subscribes to ${wanted.length} prefixes, and gets only the first ${prefixesMax}: raise the publisher's prefixesMax`,
      );
    }
    const had = new Set(known?.prefixes);
    const subscriber = known ?? { incarnation: this.#nextIncarnation(), prefixes, sequence: 0, leaseEnds: 0 };
    subscriber.prefixes = prefixes;
    subscriber.leaseEnds = this.#clock.now() + leaseMs;
    this.#subscribers.set(from, subscriber);
    const fresh = prefixes.filter((prefix) => !had.has(prefix));
    if (fresh.length === 0 && (subscription === 0 || !prefixes.includes(added))) return;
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
    const { incarnation, sequence } = subscriber;
    const kind = PublishKind.PUBLICATION;
    return this.#channel.send(to, { kind, incarnation, sequence, topic, body, prefixes, subscription });
  }

  #retain(topic: string, body: Uint8Array): void {
    if (this.#bounds.retainedMax === 0) return;
    this.#retained.delete(topic);
    this.#retained.set(topic, body);
    if (this.#retained.size > this.#bounds.retainedMax) deleteOldest(this.#retained);
  }
}
