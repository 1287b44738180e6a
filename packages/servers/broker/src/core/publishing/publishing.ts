import { AmqpError } from "../../amqp/codes.ts";
import { DecodeCache } from "../../amqp/decode-cache.ts";
import type { Arguments } from "../../amqp/methods.ts";
import { type Properties, readProperties } from "../../amqp/properties.ts";
import type { Table } from "../../amqp/table.ts";
import { deadLetter } from "../dead-letters.ts";
import { edited } from "../editing.ts";
import type { Operation } from "../entries.ts";
import { type Channel, type Consumer, type Content, costOf, type Queue, type Vhost } from "../model.ts";
import { checkRoomToDelay, delay } from "../routing/delaying.ts";
import type { Exchange } from "../routing/exchange.ts";
import { enqueue, type Publish, route } from "../routing/routing.ts";
import { exchangeOf, named, type State } from "../state.ts";
import { convertedFor } from "./conversion.ts";

export const replyTo = "amq.rabbitmq.reply-to";

const empty: Table = new Map();
const nothing: Properties = {};

/** Flags of the properties that the broker reads: headers, priority, reply-to, expiration, user-id. */
const flagsRead = 0x2b10;

const decodedProperties = new DecodeCache((properties) => {
  const flags = properties[0]! * 256 + properties[1]!;
  return { properties, known: (flags & flagsRead) === 0 ? nothing : readProperties(properties) };
});

/** A message needs its own copy, because the bytes of an operation belong to the log. */
function copied(bytes: Uint8Array): Uint8Array {
  const copy = Buffer.allocUnsafe(bytes.length);
  copy.set(bytes);
  return copy;
}

const noProperties = new Uint8Array(2);
const noBody = new Uint8Array();

export function contentOf(operation: Operation): Content & Pick<Operation, "versions"> {
  const { properties = noProperties, body = noBody, versions } = operation;
  return { properties, body, versions };
}

/** `basic.publish`: routes a message, and confirms or returns it. Returns false if a queue rejects it. A dry run only validates. */
export function publish(
  state: State,
  channel: Channel,
  { exchange: name, key, mandatory, immediate }: Arguments<"basic.publish">,
  content: Content & Pick<Operation, "versions">,
  isDryRun = false,
): boolean {
  const { vhost, user } = channel.connection;
  if (immediate) throw new AmqpError(540, "immediate=true");
  const exchange = exchangeOf(vhost, name);
  if (exchange.settings.internal)
    throw new AmqpError(403, `cannot publish to internal ${named("exchange", name, vhost)}`);
  const { properties: sent, known } = decodedProperties.get(content.properties);
  if (known.userId !== undefined && known.userId !== user && !state.access.mayImpersonate(user))
    throw new AmqpError(
      406,
      `user_id property set to '${known.userId}' but authenticated user was '${user}'`,
    );
  const expiryMs = expiryOf(known);
  const properties = receivedProperties(state, channel, sent, known);
  const body = copied(content.body);
  const number = channel.mode === "confirm" ? ++channel.published : 0;
  const blindKeys = state.rules >= 3 ? copiesOf(known, "BCC") : undefined;
  const message: Publish = { exchange: name, key, properties, body, blindKeys };

  const listener = name === "" ? replyConsumerAt(state, vhost, key) : undefined;
  const keys = listener === undefined ? keysOf(key, known) : [];
  const isFromMqtt = state.mqtt.sessionOf(channel.connection) !== undefined;
  const delaying: Exchange[] = [];
  const queues =
    listener === undefined
      ? route(state, vhost, exchange, keys, () => known.headers ?? empty, delaying, properties, isFromMqtt)
      : [];
  // A transaction that had room in its dry run must not fail halfway.
  if (delaying.length > 0 && (isDryRun || !validatesAhead(state, channel))) checkRoomToDelay(state);
  if (isDryRun) return true;
  for (const delayed of delaying) delay(state, vhost, delayed, message, keys);
  let isAccepted = true;
  let reached = delaying.length;
  for (const queue of queues) {
    reached++;
    const wanted =
      queue.settings.contentType === undefined ? message : convertedFor(state, queue, message, content);
    const about = { expiryMs, priority: known.priority ?? 0 };
    if (wanted === "dead") continue;
    if (wanted === "refused" || !offer(state, queue, wanted, about)) isAccepted = false;
  }
  if (listener !== undefined) {
    const { connection, number: to, lastTag } = listener.channel;
    listener.channel.lastTag++;
    connection.unsent += costOf(message);
    const about = { consumer: listener.tag, tag: lastTag + 1, redelivered: false, exchange: name, key };
    state.output.send(connection, to, "basic.deliver", about, message);
  } else if (reached === 0 && mandatory)
    state.output.send(
      channel.connection,
      channel.number,
      "basic.return",
      { code: 312, text: "NO_ROUTE", exchange: name, key },
      message,
    );
  if (number > 0) state.output.confirm(channel, number, isAccepted);
  return isAccepted;
}

/** Whether the channel's publishes and acknowledgements are validated together, before the first is applied. */
export function validatesAhead({ rules }: State, { mode }: Channel): boolean {
  return rules >= 5 && mode === "tx";
}

/** Adds a published message to a queue. Returns false if the queue has rejected it. */
export function offer(
  state: State,
  queue: Queue,
  message: Publish,
  about: { readonly expiryMs: number; readonly priority: number },
): boolean {
  if (enqueue(state, queue, message, about)) return true;
  if (queue.settings.overflow === "reject-publish-dlx" && state.rules > 0)
    deadLetter(state, queue, { ...message, priority: about.priority }, "maxlen");
  return false;
}

/** Routes the delayed message that is due first, by the current bindings of its exchange. */
export function publishDelayed(state: State): void {
  const message = state.delayed.remove(state.delayed.earliest!);
  const [name, through, keys] = message.place;
  const vhost = state.vhost(name);
  const exchange = vhost.exchanges.get(through);
  if (exchange === undefined) return;
  const known = readProperties(message.properties);
  const about = { expiryMs: expiryOf(known), priority: message.priority };
  for (const queue of route(
    state,
    vhost,
    exchange,
    keys,
    () => known.headers!,
    undefined,
    message.properties,
  ))
    offer(state, queue, message, about);
}

/** Throws `AmqpError`. */
export function expiryOf({ expiration }: Properties): number {
  if (expiration === undefined) return Number.POSITIVE_INFINITY;
  if (!/^\d{1,15}$/.test(expiration)) throw new AmqpError(406, `invalid expiration '${expiration}'`);
  return Number(expiration);
}

/** The routing key and the keys in the headers CC and BCC. */
export function keysOf(key: string, known: Properties): readonly string[] {
  if (known.headers === undefined) return [key];
  return [key, ...(copiesOf(known, "CC") ?? []), ...(copiesOf(known, "BCC") ?? [])];
}

function copiesOf({ headers }: Properties, name: "CC" | "BCC"): readonly string[] | undefined {
  const keys = headers?.get(name);
  if (keys === undefined || (Array.isArray(keys) && keys.every((key) => typeof key === "string")))
    return keys;
  throw new AmqpError(406, `the header ${name} must be an array of strings`);
}

/** The properties as consumers receive them: without BCC, and with the real reply-to address. */
function receivedProperties(
  { rules }: State,
  channel: Channel,
  sent: Uint8Array,
  known: Properties,
): Uint8Array {
  const isDirect = known.replyTo === replyTo;
  const isBlind = known.headers?.has("BCC") === true;
  if (!isDirect && !isBlind) return sent;
  if (isDirect && ![...channel.consumers.values()].some(({ queue }) => queue === undefined))
    throw new AmqpError(406, "fast reply consumer does not exist");
  return edited(rules, sent, {
    ...(isDirect && { replyTo: replyAddressOf(channel) }),
    ...(isBlind && { headers: [["BCC", undefined]] }),
  });
}

/** The client that waits for replies at this address. Since version 3 of the rules, replies do not leave their vhost. */
export function replyConsumerAt(state: State, vhost: Vhost, address: string): Consumer | undefined {
  const consumer = state.replyConsumers.get(address);
  return state.rules < 3 || consumer?.channel.connection.vhost === vhost ? consumer : undefined;
}

/** The channel's own address for direct reply-to. */
export function replyAddressOf({ connection: { salt }, number }: Channel): string {
  return `${replyTo}.${salt}.${number}`;
}
