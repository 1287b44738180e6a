import { isUtf8 } from "node:buffer";
import type { IPublishPacket, UserProperties } from "mqtt-packet";
import { type Properties, writeProperties } from "../amqp/properties.ts";
import { FloatValue, type Table, type Value } from "../amqp/table.ts";
import type { Content } from "../core/model.ts";
import { qosHeader, topicHeader } from "../core/mqtt/names.ts";
import { keyOf, topicOf } from "../core/mqtt/topic-keys.ts";
import { MqttRefusal, reason } from "./reasons.ts";
import { isTopicName, nameBytesMax } from "./topics.ts";

/** Headers for the parts of an MQTT message that AMQP has no property for. The first two are also RabbitMQ's. */
export const header = {
  responseKey: "x-reply-to-topic",
  correlation: "x-correlation-id",
  qos: qosHeader as string,
  /** The topic and the response topic, if they have dots, which routing keys cannot tell from slashes. */
  topic: topicHeader as string,
  responseTopic: "x-mqtt-response-topic",
  retain: "x-mqtt-retain",
  isText: "x-mqtt-utf8",
  /** The publisher's client id, if the publisher has a matching subscription with No Local. */
  publisher: "x-mqtt-publisher",
  /** All user properties, if some of them cannot be headers. */
  userProperties: "x-mqtt-user-properties",
} as const;

/** AMQP 0-9-1 sends a message's properties in one frame. */
const propertiesBytesMax = 65_536;
const stringBytesMax = 65_535;
const persistent = 2;

type MqttProperties = NonNullable<IPublishPacket["properties"]>;

/** A PUBLISH packet or a will. */
interface MqttMessage {
  readonly topic: string;
  readonly payload: Buffer | string;
  readonly qos?: number;
  readonly retain?: boolean;
  readonly properties?: MqttProperties;
}

const isShort = (text: string | Buffer): boolean => Buffer.byteLength(text) <= nameBytesMax;

/** Headers that affect routing, or that the translations between protocols use, are not user properties. */
const reservedHeaders = /^(x-mqtt-|x-amqp-1\.0-|(x-reply-to-topic|x-correlation-id|B?CC)$)/;
const isUserHeader = (name: string): boolean => !reservedHeaders.test(name) && isShort(name);

/** Converts an MQTT message to the broker's format. `wall`: milliseconds since 1970. Throws `MqttRefusal`. */
export function fromMqtt(message: MqttMessage, wall: number, publisher?: string): Content {
  const { topic, payload, qos = 0, retain, properties: given = {} } = message;
  const { contentType, correlationData, responseTopic, messageExpiryInterval } = given;
  const headers = userHeaders(given.userProperties ?? {}).set(header.qos, Math.min(qos, 1));
  const known: { -readonly [Name in keyof Properties]: Properties[Name] } = {
    headers,
    deliveryMode: qos === 0 ? 1 : persistent,
  };
  if (topic.includes(".")) headers.set(header.topic, topic);
  if (retain) headers.set(header.retain, true);
  if (given.payloadFormatIndicator) headers.set(header.isText, true);
  if (publisher !== undefined) headers.set(header.publisher, publisher);
  if (responseTopic !== undefined) {
    if (!isTopicName(responseTopic))
      throw new MqttRefusal(reason.protocolError, "The response topic is not a valid topic name.");
    headers.set(header.responseKey, keyOf(responseTopic));
    if (responseTopic.includes(".")) headers.set(header.responseTopic, responseTopic);
  }
  if (contentType !== undefined) {
    if (!isShort(contentType))
      throw new MqttRefusal(reason.packetTooLarge, `A content type can have at most ${nameBytesMax} bytes.`);
    known.contentType = contentType;
  }
  if (correlationData !== undefined) {
    const isText = isShort(correlationData) && isUtf8(correlationData) && !correlationData.includes(0);
    if (isText) known.correlationId = correlationData.toString();
    else headers.set(header.correlation, correlationData);
  }
  if (messageExpiryInterval !== undefined) {
    known.expiration = String(messageExpiryInterval * 1_000);
    known.timestamp = Math.floor(wall / 1_000);
  }
  const properties = writeProperties(known);
  if (properties.length > propertiesBytesMax)
    throw new MqttRefusal(reason.packetTooLarge, `Properties can take at most ${propertiesBytesMax} bytes.`);
  return { properties, body: typeof payload === "string" ? Buffer.from(payload) : payload };
}

function userHeaders(given: UserProperties): Map<string, Value> {
  const pairs = Object.entries(given).flatMap(([name, values]) =>
    [values].flat().map((value) => [name, value]),
  );
  const headers = new Map<string, Value>();
  for (const [name, value] of pairs as [string, string | null][]) {
    if (value === null) throw new MqttRefusal(reason.malformedPacket, "A user property is incomplete.");
    if (isUserHeader(name) && !headers.has(name)) headers.set(name, value);
  }
  return headers.size === pairs.length ? headers : headers.set(header.userProperties, pairs);
}

/** The MQTT 5 properties of a stored message. AMQP clients can set any header, so values of other types are ignored. */
export function mqttPropertiesOf(known: Properties, wall: number): MqttProperties {
  const { contentType, correlationId, expiration, timestamp, headers = new Map<string, Value>() } = known;
  const properties: MqttProperties = {};
  const responseKey = headers.get(header.responseKey);
  const correlation =
    correlationId === undefined ? headers.get(header.correlation) : Buffer.from(correlationId);
  const userProperties = userPropertiesOf(headers);
  if (headers.get(header.isText) === true) properties.payloadFormatIndicator = true;
  if (isString(contentType)) properties.contentType = contentType;
  if (typeof responseKey === "string" && isTopicName(responseKey))
    properties.responseTopic = topicOf(responseKey, headers.get(header.responseTopic));
  if (correlation instanceof Uint8Array && correlation.length <= stringBytesMax)
    properties.correlationData = Buffer.from(correlation);
  if (Object.keys(userProperties).length > 0) properties.userProperties = userProperties;
  if (expiration !== undefined) {
    // Only MQTT messages are known to have the time of their publication as their timestamp.
    const waited = headers.has(header.qos) && timestamp ? Math.floor(wall / 1_000) - timestamp : 0;
    const left = Math.ceil(Number(expiration) / 1_000) - Math.max(0, waited);
    properties.messageExpiryInterval = Math.min(Math.max(left, 0), 0xffff_ffff);
  }
  return properties;
}

/** Whether MQTT can encode a value as a string. */
function isString(value: unknown): value is string {
  return typeof value === "string" && !value.includes("\0") && Buffer.byteLength(value) <= stringBytesMax;
}

function userPropertiesOf(headers: Table): UserProperties {
  const exact = headers.get(header.userProperties);
  const pairs: readonly Value[] = Array.isArray(exact)
    ? exact
    : [...headers].filter(([name]) => isUserHeader(name)).map(([name, value]) => [name, textOf(value)]);
  const properties: Record<string, string[]> = Object.create(null);
  for (const pair of pairs) {
    const [name, value] = Array.isArray(pair) ? pair : [];
    if (!isString(name) || !isString(value)) continue;
    properties[name] ??= [];
    properties[name].push(value);
  }
  return properties;
}

/** Null for lists, tables, times and bytes, which have no text form in MQTT. */
function textOf(value: Value): string | null {
  if (value instanceof FloatValue) return String(value.value);
  return typeof value === "object" ? null : String(value);
}

/** As in RabbitMQ, persistent messages have QoS 1, and transient messages have QoS 0. */
export function qosOf({ deliveryMode }: Properties): 0 | 1 {
  return deliveryMode === persistent ? 1 : 0;
}
