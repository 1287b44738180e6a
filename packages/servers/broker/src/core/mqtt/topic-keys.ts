// MQTT separates levels with slashes, and AMQP with dots. A topic has two keys:
// - Its routing key is RabbitMQ's, in which slashes become dots. AMQP clients and permissions use it.
// - Its exact key also has slashes for the dots, so it has one word for each level. MQTT clients reach each other by it.
import type { Table } from "../../amqp/table.ts";
import { filterArgument, qosHeader, topicHeader } from "./names.ts";

/** The routing key of a topic or an exact key. */
export function keyOf(topic: string): string {
  return topic.replaceAll("/", ".");
}

/** `original`: the topic that an MQTT client has used, if it had dots. It counts only if it fits the routing key. */
export function topicOf(key: string, original: unknown): string {
  return typeof original === "string" && keyOf(original) === key ? original : key.replaceAll(".", "/");
}

/** The exact key of a topic or a filter. */
export function exactKeyOf(topic: string): string {
  return topic.replace(/[/.+]/g, (sign) => (sign === "/" ? "." : sign === "." ? "/" : "*"));
}

/**
 * The exact key of a message with this routing key. Undefined for a message from AMQP, unless it still has its topic. The QoS
 * header is only a hint at the origin, because an AMQP client can copy it into its reply.
 */
export function exactKeyOfMessage(
  key: string,
  headers: Table | undefined,
  isFromMqtt: boolean = headers?.has(qosHeader) === true,
): string | undefined {
  const topic = headers?.get(topicHeader);
  if (typeof topic === "string" && keyOf(topic) === key) return exactKeyOf(topic);
  return isFromMqtt ? key : undefined;
}

/** The exact key of a binding's filter. It counts only if it fits the binding key, for which the permission was checked. */
export function exactKeyOfBinding(key: string, table: Table): string | undefined {
  const filter = table.get(filterArgument);
  const exact = typeof filter === "string" ? exactKeyOf(filter) : undefined;
  return exact !== undefined && keyOf(exact) === key ? exact : undefined;
}
