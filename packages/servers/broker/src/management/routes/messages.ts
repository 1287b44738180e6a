import { isUtf8 } from "node:buffer";
import type { Arguments } from "../../amqp/methods.ts";
import { type Properties, readProperties, writeProperties } from "../../amqp/properties.ts";
import type { Content, Queue } from "../../core/model.ts";
import { BrokerRefusedError } from "../../errors.ts";
import type { Call } from "../../node/internal-client.ts";
import { type Fields, jsonOf } from "../fields.ts";
import { badRequest, HttpError } from "../http-error.ts";
import { ok, type Reply, type Request, type Route } from "../route.ts";
import { exchangeOf } from "./exchanges.ts";
import { queueOf } from "./queues.ts";

/** One request gets at most this many messages, and stops after the message that reaches this size. */
const messagesMax = 1_000;
const bytesMax = 33_554_432;
/** The properties must fit into one frame. */
const propertiesBytesMax = 100_000;

const textProperties = [
  "contentType",
  "contentEncoding",
  "correlationId",
  "replyTo",
  "expiration",
  "messageId",
  "type",
  "userId",
  "appId",
  "clusterId",
] as const;

const snakeCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

function propertiesOf(fields: Fields): Properties {
  const properties: { -readonly [Name in keyof Properties]: Properties[Name] } = {};
  for (const name of textProperties)
    if (fields.has(snakeCase(name))) properties[name] = fields.short(snakeCase(name));
  for (const name of ["deliveryMode", "priority"] as const)
    if (fields.has(snakeCase(name))) properties[name] = fields.integer(snakeCase(name), 0, 255);
  if (fields.has("timestamp")) properties.timestamp = fields.integer("timestamp", 0, Number.MAX_SAFE_INTEGER);
  if (fields.has("headers")) properties.headers = fields.table("headers");
  return properties;
}

function contentOf(body: Fields): Content {
  const properties = writeProperties(propertiesOf(body.object("properties")));
  if (properties.length > propertiesBytesMax)
    badRequest(`The properties are longer than ${propertiesBytesMax} bytes.`);
  const payload = body.text("payload");
  const isText = body.oneOf("payload_encoding", ["string", "base64"]) === "string";
  if (!isText && /[^A-Za-z\d+/=\s]/.test(payload)) badRequest("payload is not base64.");
  return { properties, body: Buffer.from(payload, isText ? "utf8" : "base64") };
}

async function publish(request: Request): Promise<Reply> {
  const { server, login, params, body, wait } = request;
  const args = { exchange: exchangeOf(request).name, key: body.short("routing_key") };
  if (server.isFull || server.isBusy)
    throw new HttpError(503, "service_unavailable", "The broker is blocking publishers. Try again later.");
  const calls: readonly Call[] = [
    ["confirm.select", { nowait: false }],
    ["basic.publish", { ...args, mandatory: true, immediate: false }, contentOf(body)],
  ];
  const replies = await server.request(calls, { vhost: params.vhost, login, ...wait }).catch((error) => {
    // Here RabbitMQ answers 400 to a missing permission too.
    if (error instanceof BrokerRefusedError && error.replyCode === 403) badRequest(`403 ${error.message}`);
    throw error;
  });
  const names = replies.map(({ name }) => name);
  if (names.includes("basic.nack")) badRequest("Unable to publish message. Check queue limits.");
  return ok({ routed: !names.includes("basic.return") });
}

/** How many of the wanted messages fit into one reply. */
function countThatFits({ lanes }: Queue, wanted: number): number {
  let count = 0;
  let bytes = 0;
  for (const lane of lanes)
    for (const { properties, body } of lane.messages()) {
      if (count >= wanted || bytes >= bytesMax) return count;
      count++;
      bytes += properties.length + body.length;
    }
  return count;
}

function messageJson(
  { redelivered, exchange, key, messages }: Arguments<"basic.get-ok">,
  { properties, body }: Content,
  { truncate, allowsText }: { readonly truncate: number; readonly allowsText: boolean },
): object {
  const payload = Buffer.from(body.subarray(0, truncate));
  const isText = allowsText && isUtf8(payload);
  const known = Object.entries(readProperties(properties)).map(([name, value]) => [
    snakeCase(name),
    jsonOf(value),
  ]);
  return {
    payload_bytes: body.length,
    redelivered,
    exchange,
    routing_key: key,
    message_count: messages,
    properties: Object.fromEntries(known),
    payload: payload.toString(isText ? "utf8" : "base64"),
    payload_encoding: isText ? "string" : "base64",
  };
}

const ackModes = ["ack_requeue_true", "reject_requeue_true", "ack_requeue_false", "reject_requeue_false"];

async function get(request: Request): Promise<Reply> {
  const { server, login, params, body, wait } = request;
  const queue = queueOf(request);
  const mode = body.oneOf("ackmode", ackModes);
  const wanted = Math.min(messagesMax, body.integer("count", 0, Number.MAX_SAFE_INTEGER));
  const format = {
    truncate: body.integer("truncate", 0, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
    allowsText: body.oneOf("encoding", ["auto", "base64"]) === "auto",
  };
  const noAck = mode === "ack_requeue_false";
  // An empty queue is asked too, so that the permissions are checked.
  const length = Math.min(wanted, Math.max(1, countThatFits(queue, wanted)));
  const calls: Call[] = Array.from({ length }, () => ["basic.get", { queue: queue.name, noAck }]);
  if (!noAck) calls.push(["basic.nack", { tag: 0, multiple: true, requeue: mode.endsWith("true") }]);
  const replies = await server.request(calls, { vhost: params.vhost, login, ...wait });
  return ok(
    replies.flatMap((reply) =>
      reply.name === "basic.get-ok" ? [messageJson(reply.args, reply.content!, format)] : [],
    ),
  );
}

export const messageRoutes: readonly Route[] = [
  ["POST exchanges/:vhost/:name/publish", "management", publish],
  ["POST queues/:vhost/:name/get", "management", get],
];
