// The names are those of RabbitMQ's MQTT plugin, so that its permissions and policies also apply here.

export const mqttExchange = "amq.topic";

/** This header marks a retained message that is sent because of a new subscription. */
export const retainedHeader = "x-mqtt-retained";

export const qosLevels = [0, 1] as const;
export type Qos = (typeof qosLevels)[number];

/** A session has one queue for its subscriptions of each QoS. */
export function subscriptionQueue(clientId: string, qos: Qos): string {
  return `mqtt-subscription-${clientId}qos${qos}`;
}
