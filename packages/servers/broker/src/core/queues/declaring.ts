import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments } from "../../amqp/methods.ts";
import { type Channel, type Connection, Queue } from "../model.ts";
import { replyConsumerAt, replyTo } from "../publishing/publishing.ts";
import { deleteExchange, deleteQueue, unbind } from "../removing.ts";
import {
  delayedType,
  Exchange,
  type ExchangeType,
  exchangeTypes,
  hashType,
  laterExchangeTypes,
} from "../routing/exchange.ts";
import { checkHashArguments, checkWeight } from "../routing/hash-ring.ts";
import { isSameTable } from "../routing/headers.ts";
import { exchangeOf, named, refuseDefault, type State } from "../state.ts";
import { applyExchangePolicy, applyQueuePolicy } from "./queue-policies.ts";
import { queueSettings } from "./queue-settings.ts";

const reserved = "amq.";

function checkEquivalent(what: string, properties: readonly (readonly [string, unknown, unknown])[]): void {
  for (const [name, received, current] of properties)
    if (received !== current)
      throw new AmqpError(
        406,
        `inequivalent arg '${name}' for ${what}: received '${received}' but current is '${current}'`,
      );
}

// --- Exchanges -----------------------------------------------------------------------------------------------------------

export function declareExchange(
  state: State,
  { connection: { vhost, node } }: Channel,
  args: Arguments<"exchange.declare">,
): void {
  const { rules } = state;
  const { exchange: name, passive, type, durable, autoDelete, internal } = args;
  if (passive) return void exchangeOf(vhost, name);
  refuseDefault(name);
  const what = named("exchange", name, vhost);
  const isDelayed = type === delayedType && rules >= 2;
  const routing = isDelayed ? args.arguments.get("x-delayed-type") : type;
  const types = rules >= 3 ? [...exchangeTypes, ...laterExchangeTypes] : exchangeTypes;
  if (!types.some((known) => known === routing))
    throw new AmqpError(
      406,
      isDelayed
        ? `invalid arg 'x-delayed-type' for ${what}: it must be one of ${types.join(", ")}`
        : `invalid exchange type '${type}'`,
    );
  if (routing === hashType) checkHashArguments(args.arguments);
  const known = vhost.exchanges.get(name);
  const settings = { type: type as ExchangeType, durable, autoDelete, internal, arguments: args.arguments };
  if (known === undefined) {
    if (name.startsWith(reserved))
      throw new AmqpError(403, `exchange name '${name}' contains reserved prefix 'amq.*'`);
    const exchange = new Exchange(name, settings, node.id);
    vhost.exchanges.set(name, exchange);
    return applyExchangePolicy(state, vhost, exchange);
  }
  const current = known.settings;
  checkEquivalent(what, [
    ["type", type, current.type],
    ["durable", durable, current.durable],
    ["auto_delete", autoDelete, current.autoDelete],
    ["internal", internal, current.internal],
    ["alternate-exchange", args.arguments.get("alternate-exchange"), known.declaredAlternate],
  ]);
  if (isDelayed)
    checkEquivalent(what, [["x-delayed-type", routing, current.arguments.get("x-delayed-type")]]);
}

export function dropExchange(
  { connection: { vhost } }: Channel,
  { exchange: name, ifUnused }: Arguments<"exchange.delete">,
): void {
  refuseDefault(name);
  if (name.startsWith(reserved))
    throw new AmqpError(403, `exchange name '${name}' contains reserved prefix 'amq.*'`);
  const exchange = vhost.exchanges.get(name);
  if (exchange === undefined) return;
  if (ifUnused && exchange.bindings.size > 0)
    throw new AmqpError(406, `${named("exchange", name, vhost)} in use`);
  deleteExchange(vhost, exchange);
}

// --- Bindings ------------------------------------------------------------------------------------------------------------

function bind(
  source: Exchange,
  target: Queue | Exchange,
  key: string,
  args: Arguments<"queue.bind">["arguments"],
): void {
  if (source.routing === hashType) checkWeight(key);
  if (source.find(target, key, args) !== undefined) return;
  const binding = { source, target, key, arguments: args };
  source.add(binding);
  target.incoming.add(binding);
}

export function bindExchange(
  { connection: { vhost } }: Channel,
  { destination, source, key, arguments: args }: Arguments<"exchange.bind">,
): void {
  refuseDefault(source);
  refuseDefault(destination);
  bind(exchangeOf(vhost, source), exchangeOf(vhost, destination), key, args);
}

export function unbindExchange(
  { connection: { vhost } }: Channel,
  { destination, source, key, arguments: args }: Arguments<"exchange.unbind">,
): void {
  refuseDefault(source);
  refuseDefault(destination);
  const target = vhost.exchanges.get(destination);
  const binding = target && vhost.exchanges.get(source)?.find(target, key, args);
  if (binding !== undefined) unbind(vhost, binding);
}

export function bindQueue(
  channel: Channel,
  { queue: name, exchange, key, arguments: args }: Arguments<"queue.bind">,
): void {
  const { vhost } = channel.connection;
  const queue = queueOf(channel, name);
  refuseDefault(exchange);
  const ownKey = name === "" && key === "" ? queue.name : key;
  bind(exchangeOf(vhost, exchange), queue, ownKey, args);
}

export function unbindQueue(
  channel: Channel,
  { queue: name, exchange, key, arguments: args }: Arguments<"queue.unbind">,
): void {
  const { vhost } = channel.connection;
  refuseDefault(exchange);
  const queue = name === "" ? queueOf(channel, name) : vhost.queues.get(name);
  if (queue === undefined) return;
  checkOwner(queue, channel.connection);
  const ownKey = name === "" && key === "" ? queue.name : key;
  const binding = vhost.exchanges.get(exchange)?.find(queue, ownKey, args);
  if (binding !== undefined) unbind(vhost, binding);
}

// --- Queues --------------------------------------------------------------------------------------------------------------

function refuseLocked({ name, vhost }: Queue): never {
  throw new AmqpError(
    405,
    `cannot obtain exclusive access to locked ${named("queue", name, vhost)}. It could be originally declared on another connection or the exclusive property value does not match that of the original declaration.`,
  );
}

function checkOwner(queue: Queue, connection: Connection): void {
  if (queue.owner !== undefined && queue.owner !== connection) refuseLocked(queue);
}

/** The queue with this name; "" means the queue declared last. Throws `AmqpError` if the client may not use the queue. */
export function queueOf({ connection, lastQueue }: Channel, name: string): Queue {
  const { vhost } = connection;
  const meant = name === "" ? lastQueue : name;
  if (meant === "") throw new AmqpError(404, "no previously declared queue");
  const queue = vhost.queues.get(meant);
  if (queue === undefined) throw new AmqpError(404, `no ${named("queue", meant, vhost)}`);
  checkOwner(queue, connection);
  return queue;
}

/** What `queue.declare-ok` reports. */
type Declared = Pick<Queue, "name" | "size"> & { readonly consumers: { readonly size: number } };

export function declareQueue(state: State, channel: Channel, args: Arguments<"queue.declare">): Declared {
  const { connection } = channel;
  if (state.rules >= 3 && args.queue.startsWith(replyTo))
    return declareReplyAddress(state, connection, args.queue);
  const name = args.queue === "" && !args.passive ? generatedName(connection) : args.queue;
  const known = connection.vhost.queues.get(name);
  const queue =
    args.passive || known !== undefined
      ? queueOf(channel, name)
      : newQueue(state, connection, name, withDefaultType(state, connection, args));
  if (!args.passive && known !== undefined)
    checkEquivalentQueue(state, queue, withDefaultType(state, connection, args, queue));
  channel.lastQueue = queue.name;
  queue.usedAt = state.time;
  state.changedQueues.add(queue);
  return queue;
}

/** Clients declare these names to ask whether direct reply-to is supported, and whether a caller still waits. */
function declareReplyAddress(state: State, { vhost }: Connection, name: string): Declared {
  if (name !== replyTo && replyConsumerAt(state, vhost, name) === undefined)
    throw new AmqpError(404, `no ${named("queue", name, vhost)}`);
  return { name, size: 0, consumers: { size: 1 } };
}

/** Adds the vhost's default queue type to a declaration without a type. An existing classic queue stays valid. */
function withDefaultType(
  { access }: State,
  { vhost }: Connection,
  args: Arguments<"queue.declare">,
  known?: Queue,
): Arguments<"queue.declare"> {
  const type = access.vhosts.get(vhost.name)?.defaultQueueType;
  const isReplicable = args.durable && !args.exclusive && !args.autoDelete && args.queue !== "";
  if (
    type === undefined ||
    !isReplicable ||
    args.arguments.has("x-queue-type") ||
    known?.declared.type === "classic"
  )
    return args;
  return { ...args, arguments: new Map([...args.arguments, ["x-queue-type", type]]) };
}

function generatedName(connection: Connection): string {
  return `amq.gen-${connection.salt}${(++connection.names).toString(36)}`;
}

function newQueue(
  state: State,
  connection: Connection,
  name: string,
  args: Arguments<"queue.declare">,
): Queue {
  const { vhost, node } = connection;
  const { durable, exclusive, autoDelete, arguments: table } = args;
  if (name.startsWith(reserved) && args.queue !== "")
    throw new AmqpError(403, `queue name '${name}' contains reserved prefix 'amq.*'`);
  const what = named("queue", name, vhost);
  const settings = queueSettings(what, table, state.rules);
  if (settings.type === "stream" && args.queue === "") throw new AmqpError(406, "a stream must have a name");
  if (settings.type !== "classic")
    for (const [isSo, property] of [
      [!durable, "non-durable"],
      [exclusive, "exclusive-owner"],
      [autoDelete, "auto-delete"],
    ] as const)
      if (isSo) throw new AmqpError(406, `invalid property '${property}' for ${what}`);
  const flags = { durable, autoDelete, arguments: table };
  const owner = exclusive ? connection : undefined;
  const queue = new Queue(vhost, name, { flags, settings, owner, node: node.id }, state.overflow);
  vhost.queues.set(name, queue);
  applyQueuePolicy(state, queue);
  if (settings.contentType !== undefined) state.queuesWithFormat.add(queue);
  owner?.queues.add(queue);
  return queue;
}

function checkEquivalentQueue({ rules }: State, queue: Queue, args: Arguments<"queue.declare">): void {
  const { flags, vhost, name, owner } = queue;
  const what = named("queue", name, vhost);
  if (args.exclusive !== (owner !== undefined)) refuseLocked(queue);
  checkEquivalent(what, [
    // An exclusive queue ends with its connection, whether or not it is durable.
    ["durable", rules >= 3 && args.exclusive ? flags.durable : args.durable, flags.durable],
    ["auto_delete", args.autoDelete, flags.autoDelete],
  ]);
  if (isSameTable(args.arguments, flags.arguments)) return;
  const settings = queueSettings(what, args.arguments, rules);
  for (const [argument, field] of argumentNames)
    checkEquivalent(what, [[argument, settings[field], queue.declared[field]]]);
}

const argumentNames = [
  ["x-queue-type", "type"],
  ["x-message-ttl", "ttlMs"],
  ["x-expires", "expiresMs"],
  ["x-max-length", "lengthMax"],
  ["x-max-length-bytes", "bytesMax"],
  ["x-max-age", "ageMsMax"],
  ["x-overflow", "overflow"],
  ["x-dead-letter-exchange", "deadLetterExchange"],
  ["x-dead-letter-routing-key", "deadLetterKey"],
  ["x-max-priority", "priorityMax"],
  ["x-single-active-consumer", "singleActive"],
] as const;

/** Returns the number of deleted messages. */
export function purgeQueue(state: State, channel: Channel, name: string): number {
  const queue = queueOf(channel, name);
  if (queue.isStream)
    throw new AmqpError(
      540,
      `queue.purge not supported by stream queues ${named("queue", queue.name, queue.vhost)}`,
    );
  state.changedQueues.add(queue);
  return queue.clear();
}

export function dropQueue(
  state: State,
  channel: Channel,
  { queue: name, ifUnused, ifEmpty }: Arguments<"queue.delete">,
): number {
  const { vhost } = channel.connection;
  if (name !== "" && !vhost.queues.has(name)) return 0;
  const queue = queueOf(channel, name);
  const what = named("queue", queue.name, vhost);
  // As in RabbitMQ, a stream ignores both conditions.
  if (queue.isStream) return deleteQueue(state, queue);
  if (ifUnused && queue.consumers.size > 0) throw new AmqpError(406, `${what} in use`);
  if (ifEmpty && queue.size > 0) throw new AmqpError(406, `${what} is not empty`);
  return deleteQueue(state, queue);
}
