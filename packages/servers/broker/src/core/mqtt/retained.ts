import { Topics } from "@coterie/state-machine";
import { readProperties, writeProperties } from "../../amqp/properties.ts";
import type { Content, Queue, Vhost } from "../model.ts";
import { expiryOf } from "../publishing/publishing.ts";
import { enqueue } from "../routing/routing.ts";
import type { State } from "../state.ts";
import { retainedSize } from "./mqtt-state.ts";
import { mqttExchange, retainedHeader } from "./names.ts";
import { exactKeyOfMessage, keyOf } from "./topic-keys.ts";

/** The limit for the retained messages of all vhosts, which are kept in memory. */
export const retainedBytesMax = 67_108_864;

/** Stores the retained message of a topic. An empty body deletes it. Returns false if there is no room. */
export function retain(state: State, vhost: Vhost, routingKey: string, content: Content): boolean {
  const { mqtt } = state;
  const key = state.rules >= 6 ? retainedKeyOf(routingKey, content) : routingKey;
  if (content.body.length === 0) {
    mqtt.setRetained(vhost, key, undefined);
    return true;
  }
  const known = readProperties(content.properties);
  const headers = new Map([...(known.headers ?? []), [retainedHeader, true]]);
  const message = {
    // Copies, because the bytes of an operation belong to the log.
    properties: new Uint8Array(writeProperties({ ...known, headers })),
    body: new Uint8Array(content.body),
    expiresAt: state.expiryTime + expiryOf(known),
  };
  const fits = (): boolean =>
    mqtt.retainedBytes + retainedSize(key, message) - retainedSize(key, mqtt.retained.get(vhost)?.get(key)) <=
    retainedBytesMax;
  if (!fits()) discardExpired(state);
  if (!fits()) return false;
  mqtt.setRetained(vhost, key, message);
  return true;
}

/** The key under which a message is retained. */
export function retainedKeyOf(routingKey: string, { properties }: Content): string {
  return exactKeyOfMessage(routingKey, readProperties(properties).headers) ?? routingKey;
}

function discardExpired({ mqtt, expiryTime }: State): void {
  for (const [vhost, messages] of mqtt.retained)
    for (const [key, { expiresAt }] of messages.toArray())
      if (expiresAt <= expiryTime) mqtt.setRetained(vhost, key, undefined);
}

/** Adds the retained messages that match the exact key of a filter to a queue. */
export function enqueueRetained(state: State, queue: Queue, pattern: string): void {
  const topics = new Topics<true>();
  topics.add(pattern, true);
  // `a.#` also matches `a`, so the prefix ends before the dot.
  const [prefix = ""] = pattern.split(/\.?[*#]/, 1);
  const candidates = state.mqtt.retained.get(queue.vhost)?.entries(prefix) ?? [];
  for (const [key, { expiresAt, ...content }] of candidates) {
    if (prefix === pattern ? key !== pattern : !key.startsWith(prefix)) return;
    if (expiresAt <= state.expiryTime || topics.match(key).length === 0) continue;
    const about = { expiryMs: expiresAt - state.expiryTime, priority: 0 };
    enqueue(state, queue, { exchange: mqttExchange, key: keyOf(key), ...content }, about);
  }
}
