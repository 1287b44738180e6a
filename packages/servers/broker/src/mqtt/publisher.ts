import type { IPublishPacket } from "mqtt-packet";
import { mqttExchange } from "../core/mqtt/names.ts";
import type { ClientLink } from "./client-link.ts";
import { fromMqtt } from "./messages.ts";
import { MqttRefusal, reason } from "./reasons.ts";
import { routingKeyOf } from "./topics.ts";

export const topicAliasMax = 16;

/** Handles a client's PUBLISH packets. A message is acknowledged once the log has stored it in all its queues. */
export class Publisher {
  readonly #link: ClientLink;
  readonly #markOf: (topic: string) => string | undefined;
  /** Packet identifiers of unacknowledged messages, by publish number. */
  readonly #waiting: Map<number, number> = new Map();
  readonly #aliases: Map<number, string> = new Map();
  #published = 0;
  /** Whether the next publish to be confirmed has matched no queue. */
  #isReturned = false;

  /** `markOf` returns the client id if the client must recognize its own messages with this topic. */
  constructor(link: ClientLink, markOf: (topic: string) => string | undefined) {
    this.#link = link;
    this.#markOf = markOf;
    link.call("confirm.select", { nowait: true });
  }

  /** Throws `MqttRefusal`. */
  publish(packet: IPublishPacket): void {
    const link = this.#link;
    const { qos, messageId = 0 } = packet;
    // MQTT 3 cannot refuse a QoS. As in RabbitMQ, its messages with QoS 2 are handled as with QoS 1.
    if (qos === 2 && link.isVersion5) throw new MqttRefusal(reason.qosNotSupported, "Use QoS 0 or 1.");
    if (qos > 0 && messageId <= 0)
      throw new MqttRefusal(reason.protocolError, "The packet identifier is missing.");
    if (packet.properties?.subscriptionIdentifier !== undefined)
      throw new MqttRefusal(reason.protocolError, "Clients cannot publish a subscription identifier.");
    const topic = this.#topicOf(packet);
    const key = routingKeyOf(topic);
    const content = fromMqtt({ ...packet, topic }, link.wall(), this.#markOf(topic));
    this.#published++;
    if (qos > 0) this.#waiting.set(this.#published, messageId);
    if (packet.retain) link.call("mqtt.retain", { key }, content);
    const mandatory = qos > 0 && link.isVersion5;
    link.call("basic.publish", { exchange: mqttExchange, key, mandatory, immediate: false }, content);
  }

  #topicOf({ topic, properties }: IPublishPacket): string {
    const alias = properties?.topicAlias;
    if (alias === undefined) return topic;
    if (alias < 1 || alias > topicAliasMax)
      throw new MqttRefusal(reason.topicAliasInvalid, `Use topic aliases from 1 to ${topicAliasMax}.`);
    if (topic !== "") this.#aliases.set(alias, topic);
    const known = this.#aliases.get(alias);
    if (known === undefined)
      throw new MqttRefusal(reason.protocolError, `The topic alias ${alias} is not set.`);
    return known;
  }

  onReturn(): void {
    this.#isReturned = true;
  }

  /** Returns false if a queue has rejected the message, and the client's version of MQTT has no way to say so. */
  onConfirm(published: number, isAccepted: boolean): boolean {
    const messageId = this.#waiting.get(published);
    const routed = this.#isReturned ? reason.noMatchingSubscribers : reason.success;
    this.#waiting.delete(published);
    this.#isReturned = false;
    if (messageId === undefined) return true;
    if (!isAccepted && !this.#link.isVersion5) return false;
    const reasonCode = isAccepted ? routed : reason.implementationSpecificError;
    this.#link.write({ cmd: "puback", messageId, reasonCode });
    return true;
  }
}
