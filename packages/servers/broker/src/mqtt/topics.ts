import { keyOf } from "../core/mqtt/topic-keys.ts";
import { MqttRefusal, reason } from "./reasons.ts";

/** The largest length of AMQP's names and routing keys. */
export const nameBytesMax = 255;

const fits = (text: string): boolean =>
  text !== "" && !text.includes("\0") && Buffer.byteLength(text) <= nameBytesMax;

export function isTopicName(topic: string): boolean {
  return fits(topic) && !/[+#]/.test(topic);
}

/** Throws `MqttRefusal`. */
export function routingKeyOf(topic: string): string {
  if (isTopicName(topic)) return keyOf(topic);
  throw new MqttRefusal(
    reason.topicNameInvalid,
    `A topic must have 1 to ${nameBytesMax} bytes, and no + or #.`,
  );
}

/** Undefined if the filter is invalid. That includes a level `*`, which would be a wildcard in a binding key. */
export function bindingKeyOf(filter: string): string | undefined {
  const levels = filter.split("/");
  const isValid = (level: string, at: number): boolean =>
    level === "#"
      ? at === levels.length - 1
      : level === "+" || !(level.split(".").includes("*") || /[+#]/.test(level));
  return fits(filter) && levels.every(isValid) ? keyOf(filter).replaceAll("+", "*") : undefined;
}
