import type { Random } from "@coterie/node-kit";
import type {
  IPublishPacket,
  ISubscribePacket,
  ISubscription,
  IUnsubscribePacket,
  Packet,
} from "mqtt-packet";
import type { Arguments } from "../amqp/methods.ts";
import { readProperties } from "../amqp/properties.ts";
import type { Table, Value } from "../amqp/table.ts";
import type { Content, Vhost } from "../core/model.ts";
import { mqttExchange, type Qos, qosLevels, retainedHeader, subscriptionQueue } from "../core/mqtt/names.ts";
import { exactKeyOf, exactKeyOfMessage, keyOf, topicOf } from "../core/mqtt/topic-keys.ts";
import { isSameTable } from "../core/routing/headers.ts";
import type { ClientLink } from "./client-link.ts";
import { header, mqttPropertiesOf, qosOf } from "./messages.ts";
import { MqttRefusal, reason } from "./reasons.ts";
import { newSubscription, type Subscription, Subscriptions, subscriptionOf } from "./subscriptions.ts";
import { bindingKeyOf, isTopicName } from "./topics.ts";

/** The largest number of unacknowledged messages, regardless of the client's Receive Maximum. */
const unackedMax = 128;
const subscriptionsMax = 1_000;
const packetIdMax = 65_535;
/**
 * A message's packet identifier is its position in the queue plus this argument of the queue, so a resumed session keeps it
 * (MQTT-4.4.0-1). The argument is random, because some clients send the PUBACKs of an ended session in the next one.
 */
const offsetArgument = "x-mqtt-packet-id-offset";

const classic: [string, Value] = ["x-queue-type", "classic"];
/** A client that does not read its messages with QoS 0 loses the oldest ones, so that it cannot fill the disk. */
const queueArguments: Readonly<Record<Qos, Table>> = {
  0: new Map([classic, ["x-max-length", 100_000], ["x-max-length-bytes", 268_435_456]]),
  1: new Map([classic]),
};

interface Delivery {
  readonly tag: number;
  /** Undefined if the client must not get the message. */
  readonly packet: IPublishPacket | undefined;
}

/** Handles a client's subscriptions, and delivers the messages of its session's queues. */
export class Subscriber {
  readonly #link: ClientLink;
  readonly #clientId: string;
  readonly #isTemporary: boolean;
  readonly #subscriptions: Subscriptions = new Subscriptions();
  readonly #consumed: Set<Qos> = new Set();
  /** SUBACK and UNSUBACK packets that wait for the log, oldest first. */
  readonly #answers: Packet[] = [];
  /** Delivery tags by packet identifier. */
  readonly #unacked: Map<number, number> = new Map();
  /** Messages of the QoS 1 queue, of which the first waits for its packet identifier. They count as unacknowledged. */
  readonly #unsent: Delivery[] = [];
  #offset: number;

  /** `isTemporary`: the session ends with the connection. */
  constructor(
    link: ClientLink,
    clientId: string,
    isTemporary: boolean,
    random: Random,
    receiveMax: number = unackedMax,
  ) {
    this.#link = link;
    this.#clientId = clientId;
    this.#isTemporary = isTemporary;
    this.#offset = random.uint32() % packetIdMax;
    link.call("basic.qos", { size: 0, count: Math.min(receiveMax, unackedMax), global: false });
  }

  /** Continues with the queues and bindings that the session already has. */
  resume(vhost: Vhost): void {
    for (const qos of qosLevels) {
      const queue = vhost.queues.get(subscriptionQueue(this.#clientId, qos));
      if (queue === undefined) continue;
      if (qos === 1) this.#offset = offsetOf(queue.flags.arguments);
      for (const binding of queue.incoming)
        if (binding.source.name === mqttExchange) this.#subscriptions.add(subscriptionOf(binding, qos));
      this.#consume(qos);
    }
  }

  #consume(qos: Qos): void {
    this.#consumed.add(qos);
    const queue = subscriptionQueue(this.#clientId, qos);
    const flags = { noLocal: false, noAck: qos === 0, exclusive: true, nowait: true };
    this.#link.call("basic.consume", { queue, tag: `qos${qos}`, ...flags, arguments: new Map() });
  }

  /** The client id, if a subscription with No Local matches the topic. */
  markOf(topic: string): string | undefined {
    const matching = this.#subscriptions.affecting(keyOf(topic), exactKeyOf(topic));
    return matching.some(({ noLocal }) => noLocal) ? this.#clientId : undefined;
  }

  /** Throws `MqttRefusal`. */
  subscribe({ messageId = 0, subscriptions, properties }: ISubscribePacket): void {
    const identifier = properties?.subscriptionIdentifier;
    checkRequest(messageId, subscriptions.length);
    if (identifier === 0)
      throw new MqttRefusal(reason.protocolError, "A subscription identifier cannot be 0.");
    if (this.#link.isVersion5 && subscriptions.some(({ topic }) => topic.startsWith("$share/")))
      throw new MqttRefusal(
        reason.sharedSubscriptionsNotSupported,
        "Shared subscriptions are not supported.",
      );
    const wantRetained: Subscription[] = [];
    const codes = subscriptions.map((wanted) => this.#add(wanted, identifier, wantRetained));
    const granted = this.#link.isVersion5
      ? codes
      : codes.map((code) => Math.min(code, reason.unspecifiedError));
    this.#answer({ cmd: "suback", messageId, granted });
    for (const { key, exactKey = key, qos } of wantRetained)
      this.#link.call("mqtt.get-retained", { queue: subscriptionQueue(this.#clientId, qos), key: exactKey });
  }

  /** Returns the granted QoS, or the reason for a refusal. */
  #add(wanted: ISubscription, identifier: number | undefined, wantRetained: Subscription[]): number {
    const { nl: noLocal = false, rap: retainAsPublished = false, rh: retainHandling = 0 } = wanted;
    const key = bindingKeyOf(wanted.topic);
    if (key === undefined) return reason.topicFilterInvalid;
    const earlier = this.#subscriptions.get(wanted.topic);
    if (earlier === undefined && this.#subscriptions.size >= subscriptionsMax) return reason.quotaExceeded;
    const qos = wanted.qos === 0 ? 0 : 1;
    const subscription = newSubscription(wanted.topic, { key, qos, noLocal, retainAsPublished, identifier });
    if (!this.#consumed.has(qos)) this.#declare(qos);
    // Binds first, so that no message is lost while a subscription is replaced.
    this.#link.call("queue.bind", { ...this.#bindingOf(subscription), nowait: true });
    if (
      earlier !== undefined &&
      (earlier.qos !== qos || !isSameTable(earlier.arguments, subscription.arguments))
    )
      this.#link.call("queue.unbind", this.#bindingOf(earlier));
    this.#subscriptions.delete(earlier);
    this.#subscriptions.add(subscription);
    if (retainHandling === 0 || (retainHandling === 1 && earlier === undefined))
      wantRetained.push(subscription);
    return qos;
  }

  #declare(qos: Qos): void {
    const queue = subscriptionQueue(this.#clientId, qos);
    const flags = {
      passive: false,
      durable: !this.#isTemporary,
      exclusive: this.#isTemporary,
      autoDelete: false,
    };
    const table = new Map(queueArguments[qos]);
    if (qos === 1) table.set(offsetArgument, this.#offset);
    this.#link.call("queue.declare", { queue, ...flags, nowait: true, arguments: table });
    this.#consume(qos);
  }

  #bindingOf({ key, qos, arguments: table }: Subscription): Arguments<"queue.unbind"> {
    return { queue: subscriptionQueue(this.#clientId, qos), exchange: mqttExchange, key, arguments: table };
  }

  /** Throws `MqttRefusal`. */
  unsubscribe({ messageId = 0, unsubscriptions }: IUnsubscribePacket): void {
    checkRequest(messageId, unsubscriptions.length);
    const granted = unsubscriptions.map((filter) => {
      if (bindingKeyOf(filter) === undefined) return reason.topicFilterInvalid;
      const subscription = this.#subscriptions.get(filter);
      if (subscription === undefined) return reason.noSubscriptionExisted;
      this.#subscriptions.delete(subscription);
      this.#link.call("queue.unbind", this.#bindingOf(subscription));
      return reason.success;
    });
    this.#answer({ cmd: "unsuback", messageId, granted });
  }

  /** `channel.flow` changes nothing. Its response shows that the log has applied all earlier requests. */
  #answer(packet: Packet): void {
    this.#answers.push(packet);
    this.#link.call("channel.flow", { active: true });
  }

  onApplied(): void {
    this.#link.write(this.#answers.shift()!);
  }

  /** The log has refused a SUBSCRIBE. The connection closes next. */
  onRefused(code: number): void {
    const [answer] = this.#answers;
    const failure = this.#link.isVersion5 ? code : reason.unspecifiedError;
    if (answer?.cmd === "suback") this.#link.write({ ...answer, granted: answer.granted.map(() => failure) });
  }

  deliver({ consumer, tag, key, redelivered }: Arguments<"basic.deliver">, content: Content): void {
    const queueQos = consumer === "qos0" ? 0 : 1;
    const packet = this.#packetOf(key, queueQos, content);
    if (queueQos === 0) return void (packet && this.#write(packet));
    const messageId = ((this.#offset + content.position! - 1) % packetIdMax) + 1;
    if (packet?.qos === 1) Object.assign(packet, { messageId, dup: redelivered });
    this.#unsent.push({ tag, packet });
    this.#sendUnsent();
  }

  #write(packet: IPublishPacket): boolean {
    return isTopicName(packet.topic) && this.#link.write(packet);
  }

  #sendUnsent(): void {
    while (this.#unsent.length > 0 && !this.#unacked.has(this.#unsent[0]!.packet?.messageId ?? 0)) {
      const { tag, packet } = this.#unsent.shift()!;
      if (packet && !this.#write(packet)) this.#link.call("basic.reject", { tag, requeue: false });
      else if (packet?.messageId === undefined) this.#link.call("basic.ack", { tag, multiple: false });
      else this.#unacked.set(packet.messageId, tag);
    }
  }

  /** Undefined if MQTT's rules exclude a message that the exchange has routed to the queue. */
  #packetOf(key: string, queueQos: Qos, { properties, body }: Content): IPublishPacket | undefined {
    const known = readProperties(properties);
    const isReplayed = known.headers?.get(retainedHeader) === true;
    const isOwn = !isReplayed && known.headers?.get(header.publisher) === this.#clientId;
    const bound = this.#subscriptions
      .affecting(key, exactKeyOfMessage(key, known.headers))
      .filter(({ qos }) => qos === queueQos);
    // A filter that begins with a wildcard does not match topics that begin with `$`.
    const matching = bound.filter(
      (one) => !(isOwn && one.noLocal) && !(key[0] === "$" && one.key[0] !== "$"),
    );
    if (bound.length > 0 && matching.length === 0) return undefined;
    const keepsRetain = matching.some(({ retainAsPublished }) => retainAsPublished);
    const packet: IPublishPacket = {
      cmd: "publish",
      topic: topicOf(key, known.headers?.get(header.topic)),
      payload: Buffer.from(body.buffer, body.byteOffset, body.length),
      qos: queueQos === 0 ? 0 : qosOf(known),
      retain: isReplayed || (keepsRetain && known.headers?.get(header.retain) === true),
      dup: false,
    };
    if (!this.#link.isVersion5) return packet;
    packet.properties = mqttPropertiesOf(known, this.#link.wall());
    const identifiers = matching.flatMap(({ identifier }) => identifier ?? []);
    if (identifiers.length > 0) packet.properties.subscriptionIdentifier = identifiers;
    return packet;
  }

  /** Unknown identifiers are ignored, because a client may acknowledge a message of its previous connection. */
  acknowledge(packetId: number): void {
    const tag = this.#unacked.get(packetId);
    if (tag === undefined) return;
    this.#unacked.delete(packetId);
    this.#link.call("basic.ack", { tag, multiple: false });
    this.#sendUnsent();
  }
}

/** An operator may have declared the queue, with any arguments. */
function offsetOf(table: Table): number {
  const offset = table.get(offsetArgument);
  return typeof offset === "number" ? (offset >>> 0) % packetIdMax : 0;
}

function checkRequest(packetId: number, filters: number): void {
  if (packetId <= 0 || filters === 0)
    throw new MqttRefusal(reason.protocolError, "The packet needs an identifier and a topic filter.");
  if (filters > subscriptionsMax)
    throw new MqttRefusal(
      reason.quotaExceeded,
      `A packet can have at most ${subscriptionsMax} topic filters.`,
    );
}
