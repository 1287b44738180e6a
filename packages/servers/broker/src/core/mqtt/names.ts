// The names are those of RabbitMQ's MQTT plugin, so that its permissions and policies also apply here.

export const mqttExchange = "amq.topic";

/** This header marks a retained message that is sent because of a new subscription. */
export const retainedHeader = "x-mqtt-retained";

/** Every message of an MQTT client has this header. */
export const qosHeader = "x-mqtt-publish-qos";

/** This header has a message's topic, if the topic has dots. */
export const topicHeader = "x-mqtt-topic";

/** This binding argument has a subscription's filter. Since version 6 of the rules. */
export const filterArgument = "x-mqtt-filter";

export const subscriptionPrefix = "mqtt-subscription-";

export const qosLevels = [0, 1] as const;
export type Qos = (typeof qosLevels)[number];

/** A session has one queue for its subscriptions of each QoS. */
export function subscriptionQueue(clientId: string, qos: Qos): string {
  return `${subscriptionPrefix}${clientId}qos${qos}`;
}
