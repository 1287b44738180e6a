import { type Closable, closable, withoutContext } from "@coterie/node-kit";
import { idsOf, requireDependencies } from "@coterie/node-kit/rpc";
import { checkDecoded, refuseAsyncCodec } from "@coterie/node-kit/wire";
import { type AllowUndefined, refuseUnknown } from "@coterie/options";
import type { Cancel, Clock, Codec, NodeId, SendOptions, Transport } from "@coterie/ports";
import { InvalidOptionError } from "../errors.ts";
import { PublishKind, PublishMessage } from "../gen/publish.ts";
import { atOnce } from "../outbox/flush-queue.ts";
import { PrefixIndex } from "./prefix-index.ts";
import { Publisher, type PublisherBounds } from "./publisher.ts";

export interface TopicsOptions extends Partial<PublisherBounds> {
  /** The name of the channel for publications. Default: `topics`. */
  readonly channel?: string;
  /** The lane of the channel. Default: `control`. */
  readonly lane?: "control" | "bulk";
}

/** Where a message comes from. */
export interface Publication {
  readonly topic: string;
  readonly from: NodeId;
  /** How many messages from this publisher to this node, on any topic, were lost immediately before this one. */
  readonly missed: number;
}

/**
 * Publish and subscribe, with at-most-once delivery. The publisher filters, so messages without subscribers are not sent. A new
 * subscriber first gets the last message of each topic, if the publisher retains it. A slow subscriber does not delay others.
 * While the publisher's outbox for this subscriber is full, new messages to it are dropped, and the next message that arrives
 * reports how many were lost.
 */
export interface Topics<Message> extends Disposable {
  /** Encodes a message at once, and sends it to all subscribers of the topic. Returns their number, or 0 after `close`. */
  publish(topic: string, message: Message): number;
  /**
   * Receives messages from one publisher, on all topics that begin with `prefix`. The empty prefix matches all topics. The
   * subscription survives restarts of the publisher, and ends when it is disposed of. All matching subscriptions get the same
   * object, so a receiver must not modify the message.
   */
  subscribe(
    publisher: NodeId,
    prefix: string,
    receiver: (message: Message, publication: Publication) => void,
  ): Disposable;
  /** Gauges: subscribers of this node, and its own subscriptions. */
  metrics(): Readonly<Record<string, number>>;
}

interface Subscription<Message> {
  /** Counts this node's subscriptions, from 1. */
  readonly number: number;
  readonly prefix: string;
  readonly receiver: (message: Message, publication: Publication) => void;
  /** Whether the outbox has taken the request for this subscription's retained messages. */
  isAsked: boolean;
}

/** This node's subscriptions to one publisher, and the number of the last message that it has received. */
interface Heard<Message> {
  readonly subscriptions: Set<Subscription<Message>>;
  readonly byPrefix: PrefixIndex<Subscription<Message>>;
  /** Tells the publications for these subscriptions from those for earlier ones. */
  readonly token: number;
  incarnation: number;
  sequence: number;
  /** The lost messages that no receiver has been told of. */
  missed: number;
}

const empty = PublishMessage.decode(new Uint8Array(0));

/** A retained message is only for the subscriptions that were new to the publisher. */
function isFor({ subscription, prefixes }: PublishMessage, number: number, prefix: string): boolean {
  if (subscription === 0 || subscription === number) return true;
  return number < subscription && prefixes.includes(prefix);
}

/** What `createTopics` returns. */
export type TopicsHandle<Message> = Topics<Message> & Closable;

/** Opens the channel for publications. A transport can open each channel name only once at a time. */
export function createTopics<Message>(
  dependencies: { readonly transport: Transport; readonly clock: Clock },
  codec: Codec<Message>,
  options: AllowUndefined<TopicsOptions> = {},
): TopicsHandle<Message> {
  const { transport, clock } = requireDependencies("createTopics", dependencies);
  refuseAsyncCodec(codec);
  refuseUnknown(
    "createTopics",
    options,
    ["channel", "lane", "leaseMs", "retainedMax", "subscribersMax", "prefixesMax"],
    InvalidOptionError,
  );
  const { leaseMs = 15_000, retainedMax = 0, subscribersMax = 4_096, prefixesMax = 256 } = options;
  if (!(leaseMs > 0)) throw new InvalidOptionError(`leaseMs is ${leaseMs}: use a number above 0`);
  const lane = options.lane ?? "control";
  const name = options.channel ?? "topics";
  const channel = transport.open(name, PublishMessage, { lane, droppable: true });
  const bounds = { leaseMs, subscribersMax, prefixesMax, retainedMax };
  const ids = idsOf(dependencies);
  const publisher = new Publisher(channel, codec, clock, bounds, () => ids.nextIncarnation());
  const wanted = new Map<NodeId, Heard<Message>>();
  let cancelRenewal: Cancel = () => {};
  /** The publishers that have refused a connection since the last renewal. */
  const awaited = new Set<NodeId>();
  let renewsAt = 0;
  let lastNumber = 0;
  let closed = false;

  const ask = (node: NodeId, subscription = 0, topic = "", how: SendOptions = { urgent: true }): boolean => {
    const { byPrefix, token } = wanted.get(node)!;
    const kind = PublishKind.SUBSCRIBE;
    return channel.send(
      node,
      { ...empty, kind, prefixes: byPrefix.prefixes(), token, subscription, topic },
      how,
    );
  };
  // Renewals also restore the subscriptions after a publisher has restarted or a subscription message was lost.
  const renew = (how?: SendOptions): void => {
    awaited.clear();
    for (const [node, { subscriptions }] of wanted) {
      for (const one of subscriptions) {
        one.isAsked ||= ask(node, one.number, one.prefix, how);
        if (!one.isAsked) break;
      }
      ask(node, 0, "", how);
    }
    renewsAt = clock.now() + leaseMs / 3;
    cancelRenewal();
    cancelRenewal = clock.wake(renewsAt, () => renew());
  };
  // This renewal waits in the outbox, and reaches the publisher's next process with the first connection.
  const stopHints = transport.onUnreachable?.((node) => {
    if (!wanted.has(node) || awaited.has(node)) return;
    awaited.add(node);
    ask(node);
  });

  channel.receive((from, message) => {
    if (message.kind === PublishKind.SUBSCRIBE) {
      publisher.subscribe(from, message);
      return;
    }
    const heard = wanted.get(from);
    if (message.kind !== PublishKind.PUBLICATION || heard === undefined) return;
    const { topic, token, incarnation, sequence } = message;
    // A publisher in another language may not repeat the token.
    if (token !== 0 && token !== heard.token) return;
    const gap = heard.incarnation === incarnation ? (sequence - heard.sequence - 1) >>> 0 : 0;
    // A sequence number below the expected one belongs to a duplicate, or to a message that arrived out of order.
    if (gap > 0x7fff_ffff) return;
    heard.missed += gap;
    heard.incarnation = incarnation;
    heard.sequence = sequence;
    // Receivers that compute keep the timer from running.
    if (clock.now() > renewsAt) renew(atOnce);
    const matching = heard.byPrefix
      .matching(topic)
      .filter(({ number, prefix }) => isFor(message, number, prefix))
      .sort((a, b) => a.number - b.number);
    if (matching.length === 0) return;
    const content = checkDecoded(codec.decode(message.body));
    const { missed } = heard;
    heard.missed = 0;
    const errors: unknown[] = [];
    const running: Promise<unknown>[] = [];
    for (const subscription of matching) {
      const { receiver } = subscription;
      // An earlier receiver may have ended this subscription.
      if (closed || !heard.subscriptions.has(subscription)) continue;
      try {
        const result: unknown = withoutContext(() => receiver(content, { topic, from, missed }));
        if (result instanceof Promise) running.push(result.catch((error: unknown) => errors.push(error)));
      } catch (error) {
        errors.push(error);
      }
    }
    // The transport reports what its receiver throws or rejects with.
    return running.length === 0
      ? throwAny(errors, topic)
      : Promise.all(running).then(() => throwAny(errors, topic));
  });
  renew();

  return closable<Topics<Message>>({
    publish(topic, message) {
      checkText("topic", topic);
      return closed ? 0 : publisher.publish(topic, message);
    },
    subscribe(node, prefix, receiver) {
      checkText("prefix", prefix);
      const heard: Heard<Message> = wanted.get(node) ?? {
        subscriptions: new Set(),
        byPrefix: new PrefixIndex(),
        token: ids.nextIncarnation() || ids.nextIncarnation(),
        incarnation: 0,
        sequence: 0,
        missed: 0,
      };
      wanted.set(node, heard);
      const subscription = { number: ++lastNumber, prefix, receiver, isAsked: false };
      heard.subscriptions.add(subscription);
      heard.byPrefix.add(prefix, subscription);
      subscription.isAsked = ask(node, subscription.number, prefix);
      return {
        [Symbol.dispose]() {
          if (!heard.subscriptions.delete(subscription)) return;
          heard.byPrefix.delete(prefix, subscription);
          ask(node);
          if (heard.subscriptions.size === 0) wanted.delete(node);
        },
      };
    },
    metrics: () => ({
      subscribers: publisher.subscribers,
      subscriptions: [...wanted.values()].reduce((sum, { subscriptions }) => sum + subscriptions.size, 0),
    }),
    [Symbol.dispose]() {
      closed = true;
      cancelRenewal();
      stopHints?.();
      channel[Symbol.dispose]();
    },
  });
}

/** UTF-8 would change half of a surrogate pair. */
function checkText(name: string, text: string): void {
  if (typeof text !== "string" || !text.isWellFormed())
    throw new InvalidOptionError(`the ${name} must be a string of whole characters`);
}

function throwAny(errors: readonly unknown[], topic: string): void {
  if (errors.length === 1) throw errors[0];
  if (errors.length > 1) throw new AggregateError(errors, `receivers of topic "${topic}" threw`);
}
