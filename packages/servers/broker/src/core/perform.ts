import { AmqpError, MalformedError } from "../amqp/codes.ts";
import { DecodeCache } from "../amqp/decode-cache.ts";
import {
  type Arguments,
  idOf,
  inTransaction,
  type Method,
  type MethodName,
  methodId,
  readMethod,
} from "../amqp/methods.ts";
import { checkRequest } from "./access/checking.ts";
import { performForNode } from "./access/node-requests.ts";
import { acknowledge, nack, recover } from "./delivery/acknowledging.ts";
import { attachedTags } from "./delivery/attached-tags.ts";
import { consume, get, setPrefetch, startDelivery } from "./delivery/consuming.ts";
import { markReady, processChanges } from "./delivery/delivering.ts";
import type { Operation } from "./entries.ts";
import type { Channel, Connection, Node } from "./model.ts";
import { performMqtt } from "./mqtt/sessions.ts";
import { contentOf, publish, validatesAhead } from "./publishing/publishing.ts";
import {
  bindExchange,
  bindQueue,
  declareExchange,
  declareQueue,
  dropExchange,
  dropQueue,
  purgeQueue,
  unbindExchange,
  unbindQueue,
} from "./queues/declaring.ts";
import { move } from "./queues/moving.ts";
import { closeChannel, closeConnection, removeConsumer } from "./removing.ts";
import type { State } from "./state.ts";
import { commit } from "./transactions.ts";

const publishes = new DecodeCache(readMethod);
const readPublish = (bytes: Uint8Array): Method => publishes.get(bytes);

/** Carries out the requests of an entry. Those of a transaction are in a row, before their commit. */
export function performAll(state: State, node: Node, operations: readonly Operation[]): void {
  for (let at = 0; at < operations.length;) {
    const first = operations[at]!;
    const channel = node.connections.get(first.connection)?.channels.get(first.channel);
    const length = channel && validatesAhead(state, channel) ? transactionLength(operations, at) : 0;
    if (length === 0) perform(state, node, first);
    else {
      const refusal = commit(state, channel!, operations.slice(at, at + length));
      if (refusal)
        refuseClient(state, channel!.connection, { ...first, method: refusal.method }, refusal.error);
    }
    processChanges(state);
    at += Math.max(1, length);
  }
}

/** The number of publishes and acknowledgements of one channel that begin at `at`. */
function transactionLength(operations: readonly Operation[], at: number): number {
  const { connection, channel } = operations[at]!;
  const belongs = (one: Operation | undefined): boolean =>
    one?.connection === connection &&
    one.channel === channel &&
    one.method.length >= 4 &&
    inTransaction.has(idOf(one.method));
  let length = 0;
  while (belongs(operations[at + length])) length++;
  return length;
}

/** Carries out a client's request and sends the response. An invalid request closes the channel or the connection. */
function perform(state: State, node: Node, operation: Operation): void {
  const connection = node.connections.get(operation.connection);
  if (connection === undefined) return performForNode(state, node, operation);
  const channel = connection.channels.get(operation.channel);
  try {
    checkKnown(state, operation.method);
    const method = (operation.properties === undefined ? readMethod : readPublish)(operation.method);
    if (method.name.startsWith("client.")) performForClient(state, connection, method);
    else if (method.name === "channel.open") open(state, connection, operation.channel);
    else if (channel !== undefined) performOnChannel(state, channel, method, operation);
    // Drops requests to a closed channel, as the protocol requires.
  } catch (error) {
    if (!(error instanceof AmqpError)) throw error;
    refuseClient(state, connection, operation, error);
  }
}

/** Before version 3 of the rules, the later internal methods are refused. */
function checkKnown({ rules }: State, payload: Uint8Array): void {
  if (rules >= 3) return;
  const id = idOf(payload);
  if (id > methodId("queue.move-ok") && id < 65_536)
    throw new MalformedError(`class 0 has no method ${id}`, 503);
}

function performForClient(state: State, connection: Connection, method: Method): void {
  if (method.name === "client.leave") {
    closeConnection(state, connection);
    state.output.send(connection, 0, "connection.close-ok", {});
  } else if (method.name === "client.drain") {
    connection.unsent -= method.args.bytes;
    for (const { consumers } of connection.channels.values())
      for (const consumer of consumers.values()) markReady(state, consumer);
  } else if (method.name === "client.refuse") {
    // Removes the code's name from the start of the text, because `AmqpError` adds the name again.
    const { code, text } = method.args;
    throw new AmqpError(code, text.slice(text.indexOf(" - ") + 3));
  }
}

function open(state: State, connection: Connection, number: number): void {
  if (connection.channels.has(number)) throw new AmqpError(504, "second 'channel.open' seen");
  connection.channels.set(number, {
    connection,
    number,
    consumers: new Map(),
    unacked: new Map(),
    lastTag: 0,
    prefetch: 0,
    prefetchOfAll: 0,
    delivered: 0,
    mode: "plain",
    published: 0,
    lastQueue: "",
  });
  state.output.send(connection, number, "channel.open-ok", {});
}

function refuseClient(state: State, connection: Connection, operation: Operation, error: AmqpError): void {
  const { code, message: text, endsConnection } = error;
  const about = { code, text, ...failedMethodOf(operation.method) };
  if (endsConnection) {
    closeConnection(state, connection);
    return state.output.send(connection, 0, "connection.close", about);
  }
  const channel = connection.channels.get(operation.channel);
  // The client's node may have found an error in a request to a channel that an earlier request has closed.
  if (channel === undefined) return;
  closeChannel(state, channel);
  state.output.send(connection, operation.channel, "channel.close", about);
}

/** The class and method that caused the error. `client.refuse` contains both, because the node has detected the error. */
function failedMethodOf(payload: Uint8Array): { readonly classId: number; readonly methodId: number } {
  if (payload.length < 4) return { classId: 0, methodId: 0 };
  const id = idOf(payload);
  if (id !== methodId("client.refuse")) return { classId: id >>> 16, methodId: id % 65_536 };
  const { classId, methodId: method } = readMethod(payload).args as Arguments<"client.refuse">;
  return { classId, methodId: method };
}

function performOnChannel(state: State, channel: Channel, method: Method, operation: Operation): void {
  const answer = <Name extends MethodName>(name: Name, args: Arguments<Name>): void => {
    if (!("nowait" in method.args && method.args.nowait))
      state.output.send(channel.connection, channel.number, name, args);
  };
  checkRequest(state, channel, method, operation.properties);
  switch (method.name) {
    case "basic.publish":
      return void publish(state, channel, method.args, contentOf(operation));
    case "basic.ack":
      return acknowledge(state, channel, method.args);
    case "basic.nack":
      return nack(state, channel, method.args);
    case "basic.reject":
      return nack(state, channel, { ...method.args, multiple: false });
    case "basic.get":
      return get(state, channel, method.args);
    case "basic.qos":
      setPrefetch(state, channel, method.args);
      return answer("basic.qos-ok", {});
    case "basic.consume": {
      const consumer = consume(state, channel, method.args);
      answer("basic.consume-ok", { tag: consumer.tag });
      return startDelivery(state, consumer);
    }
    case "basic.cancel": {
      const consumer = channel.consumers.get(method.args.tag);
      if (consumer !== undefined) removeConsumer(state, consumer);
      return answer("basic.cancel-ok", { tag: method.args.tag });
    }
    case "basic.recover":
      recover(state, channel, method.args, attachedTags(operation));
      return answer("basic.recover-ok", {});
    case "basic.recover-async":
      return recover(state, channel, method.args, attachedTags(operation));
    case "exchange.declare":
      declareExchange(state, channel, method.args);
      return answer("exchange.declare-ok", {});
    case "exchange.delete":
      dropExchange(channel, method.args);
      return answer("exchange.delete-ok", {});
    case "exchange.bind":
      bindExchange(channel, method.args);
      return answer("exchange.bind-ok", {});
    case "exchange.unbind":
      unbindExchange(channel, method.args);
      return answer("exchange.unbind-ok", {});
    case "queue.declare": {
      const { name: queue, size: messages, consumers } = declareQueue(state, channel, method.args);
      return answer("queue.declare-ok", { queue, messages, consumers: consumers.size });
    }
    case "queue.bind":
      bindQueue(channel, method.args);
      return answer("queue.bind-ok", {});
    case "queue.unbind":
      unbindQueue(channel, method.args);
      return answer("queue.unbind-ok", {});
    case "queue.purge":
      return answer("queue.purge-ok", { messages: purgeQueue(state, channel, method.args.queue) });
    case "queue.move":
      return answer("queue.move-ok", { messages: move(state, channel, method.args) });
    case "queue.delete":
      return answer("queue.delete-ok", { messages: dropQueue(state, channel, method.args) });
    default:
      if (method.name.startsWith("mqtt.")) {
        const { properties, body } = contentOf(operation);
        return performMqtt(state, channel, method, { properties, body });
      }
      return performChannelControl(state, channel, method, answer);
  }
}

type Answer = <Name extends MethodName>(name: Name, args: Arguments<Name>) => void;

function performChannelControl(state: State, channel: Channel, method: Method, answer: Answer): void {
  switch (method.name) {
    case "channel.close":
      closeChannel(state, channel);
      return answer("channel.close-ok", {});
    case "channel.flow":
      if (!method.args.active) throw new AmqpError(540, "active=false");
      return answer("channel.flow-ok", { active: true });
    case "access.request":
      return answer("access.request-ok", { ticket: 1 });
    case "confirm.select":
      if (channel.mode === "tx") throw new AmqpError(406, "cannot switch from tx to confirm mode");
      channel.mode = "confirm";
      return answer("confirm.select-ok", {});
    case "tx.select":
      if (channel.mode === "confirm") throw new AmqpError(406, "cannot switch from confirm to tx mode");
      channel.mode = "tx";
      return answer("tx.select-ok", {});
    case "tx.commit":
    case "tx.rollback":
      // The node proposes a transaction's operations only together with the commit, so a rollback has nothing to undo.
      if (channel.mode !== "tx") throw new AmqpError(406, "channel is not transactional");
      return answer(method.name === "tx.commit" ? "tx.commit-ok" : "tx.rollback-ok", {});
    default:
      throw new AmqpError(503, `${method.name} is not a request that clients can send`);
  }
}
