import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments, Method } from "../../amqp/methods.ts";
import { readProperties } from "../../amqp/properties.ts";
import type { Channel } from "../model.ts";
import { keysOf, replyTo } from "../publishing/publishing.ts";
import { refuseDefault, type State } from "../state.ts";
import { allows, keyOf } from "./access.ts";
import type { ClientDetails } from "./details.ts";
import { quoted } from "./pattern-syntax.ts";
import type { Right } from "./records.ts";

/** The part of a connection that decides its rights. */
export interface Actor {
  readonly user: string;
  readonly vhost: { readonly name: string };
  readonly about?: Pick<ClientDetails, "clientId"> | undefined;
}

type Kind = "queue" | "exchange";

/** Routing keys in the headers CC and BCC can be longer than others. The limits bound the time to match them. */
const keys = { lengthMax: 255, countMax: 256 };

/** Throws `AmqpError` unless the user has the right. */
export function checkRight(
  state: State,
  { user, vhost }: Actor,
  right: Right,
  kind: Kind,
  name: string,
): void {
  if (state.access.may(user, vhost.name, right, name)) return;
  const what = `${kind} '${name === "" ? "amq.default" : name}' in vhost '${vhost.name}'`;
  throw new AmqpError(403, `${right} access to ${what} refused for user '${user}'`);
}

/** Throws `AmqpError` if the user has a topic permission for the exchange that does not allow the routing key. */
export function checkTopic(
  state: State,
  { user, vhost, about }: Actor,
  right: "write" | "read",
  exchange: string,
  key: string,
): void {
  const permission = state.access.users.get(user)?.topicPermissions.get(keyOf(vhost.name, exchange));
  if (permission === undefined) return;
  const values = { username: user, vhost: vhost.name, client_id: about?.clientId };
  // The values are quoted, so that a client cannot widen its rights with an id such as `.*`.
  const pattern = permission[right].replace(/\{(username|vhost|client_id)\}/g, (variable, name) =>
    quoted(values[name as keyof typeof values] ?? variable),
  );
  if (key.length <= keys.lengthMax && allows(pattern, key)) return;
  const what = `topic '${key}' in exchange '${exchange}' in vhost '${vhost.name}'`;
  throw new AmqpError(403, `${right} access to ${what} refused for user '${user}'`);
}

/** Throws `AmqpError` if the channel's user lacks a permission for the request. The checks and their order are those of RabbitMQ 4.2.5. */
export function checkRequest(state: State, channel: Channel, method: Method, properties?: Uint8Array): void {
  const { connection } = channel;
  if (!state.access.users.has(connection.user)) return;
  const onExchange = (right: Right, name: string): void =>
    checkRight(state, connection, right, "exchange", name);
  const onQueue = (right: Right, name: string): void => {
    const meant = name || channel.lastQueue;
    if (meant === "") throw new AmqpError(404, "no previously declared queue");
    checkRight(state, connection, right, "queue", meant);
  };
  const onSource = (name: string, key: string): void => {
    refuseDefault(name);
    onExchange("read", name);
    if (isTopic(channel, name)) checkTopic(state, connection, "read", name, key);
  };
  switch (method.name) {
    case "basic.publish":
      onExchange("write", method.args.exchange);
      return checkKeys(state, channel, method.args, properties);
    case "basic.consume":
      return method.args.queue === replyTo ? undefined : onQueue("read", method.args.queue);
    case "basic.get":
    case "queue.purge":
      return onQueue("read", method.args.queue);
    case "queue.delete":
      return onQueue("configure", method.args.queue);
    case "queue.move":
      onQueue("read", method.args.queue);
      return onQueue("write", method.args.target);
    case "queue.declare":
      return checkQueueDeclare(state, channel, method.args);
    case "exchange.declare":
      return checkExchangeDeclare(state, channel, method.args);
    case "exchange.delete":
      // Deleting the predeclared exchanges is refused for another reason.
      if (method.args.exchange === "" || method.args.exchange.startsWith("amq.")) return;
      return onExchange("configure", method.args.exchange);
    case "queue.bind":
    case "queue.unbind": {
      const { queue, exchange, key } = method.args;
      onQueue("write", queue);
      return onSource(exchange, queue === "" && key === "" ? channel.lastQueue : key);
    }
    case "exchange.bind":
    case "exchange.unbind":
      onExchange("write", method.args.destination);
      refuseDefault(method.args.destination);
      return onSource(method.args.source, method.args.key);
    default:
      return;
  }
}

function isTopic({ connection }: Channel, exchange: string): boolean {
  return connection.vhost.exchanges.get(exchange)?.settings.type === "topic";
}

function checkKeys(
  state: State,
  channel: Channel,
  { exchange, key }: Arguments<"basic.publish">,
  properties: Uint8Array | undefined,
): void {
  const { connection } = channel;
  const { topicPermissions } = state.access.users.get(connection.user)!;
  if (topicPermissions.size === 0 || !isTopic(channel, exchange)) return;
  if (!topicPermissions.has(keyOf(connection.vhost.name, exchange))) return;
  const all = keysOf(key, properties === undefined ? {} : readProperties(properties));
  if (all.length > keys.countMax)
    throw new AmqpError(406, `a message may have at most ${keys.countMax} routing keys`);
  for (const one of all) checkTopic(state, connection, "write", exchange, one);
}

/** A new queue or exchange that passes messages on needs the same rights as a binding. */
function checkForwarding(state: State, { connection }: Channel, kind: Kind, name: string, to: unknown): void {
  if (typeof to !== "string") return;
  checkRight(state, connection, "read", kind, name);
  checkRight(state, connection, "write", "exchange", to);
}

function checkQueueDeclare(state: State, channel: Channel, args: Arguments<"queue.declare">): void {
  const { connection } = channel;
  const { queue, passive, arguments: table } = args;
  if (passive || queue === replyTo || queue.startsWith(`${replyTo}.`)) return;
  const name = queue || `amq.gen-${connection.salt}${(connection.names + 1).toString(36)}`;
  checkRight(state, connection, "configure", "queue", name);
  if (!connection.vhost.queues.has(name))
    checkForwarding(state, channel, "queue", name, table.get("x-dead-letter-exchange"));
}

function checkExchangeDeclare(state: State, channel: Channel, args: Arguments<"exchange.declare">): void {
  const { connection } = channel;
  const { exchange, passive, arguments: table } = args;
  refuseDefault(exchange);
  if (passive) return;
  checkRight(state, connection, "configure", "exchange", exchange);
  if (!connection.vhost.exchanges.has(exchange))
    checkForwarding(state, channel, "exchange", exchange, table.get("alternate-exchange"));
}
