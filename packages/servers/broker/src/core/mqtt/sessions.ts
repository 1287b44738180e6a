import { AmqpError } from "../../amqp/codes.ts";
import type { Arguments, Method } from "../../amqp/methods.ts";
import { readProperties, writeProperties } from "../../amqp/properties.ts";
import { checkRight, checkTopic } from "../access/checking.ts";
import { processChanges } from "../delivery/delivering.ts";
import type { Channel, Connection, Content, Queue, Vhost } from "../model.ts";
import { expiryOf, offer } from "../publishing/publishing.ts";
import { queueOf } from "../queues/declaring.ts";
import { closeConnection, deleteQueue } from "../removing.ts";
import { route } from "../routing/routing.ts";
import { exchangeOf, type State } from "../state.ts";
import type { Session, Will } from "./mqtt-state.ts";
import { mqttExchange, qosLevels, subscriptionQueue } from "./names.ts";
import { enqueueRetained, retain, retainedBytesMax } from "./retained.ts";

/** The largest number of sessions that one entry handles. The limit keeps the time to apply an entry short. */
const timersMax = 1_000;

/** Carries out the requests of MQTT clients that AMQP has no methods for. Throws `AmqpError`. */
export function performMqtt(state: State, channel: Channel, method: Method, content: Content): void {
  const { connection } = channel;
  const session = state.mqtt.sessionOf(connection);
  if (method.name === "mqtt.connect" && session === undefined)
    return connect(state, channel, method.args, content);
  if (session === undefined) throw new AmqpError(503, `${method.name} needs an MQTT session`);
  switch (method.name) {
    case "mqtt.disconnect":
      session.expiryMs = method.args.expirySeconds * 1_000;
      if (!method.args.keepsWill) session.will = undefined;
      return;
    case "mqtt.retain":
      checkPublish(state, connection, method.args.key);
      if (retain(state, connection.vhost, method.args.key, content)) return;
      throw new AmqpError(406, `retained messages can take at most ${retainedBytesMax} bytes: delete some`);
    case "mqtt.get-retained":
      return enqueueRetained(state, queueOf(channel, method.args.queue), method.args.key);
    default:
      throw new AmqpError(503, `${method.name} is not a request that clients can send`);
  }
}

function connect(state: State, channel: Channel, args: Arguments<"mqtt.connect">, content: Content): void {
  const { connection } = channel;
  const { vhost } = connection;
  const { clientId, isClean, expirySeconds } = args;
  const will = willOf(args, content);
  if (will !== undefined) checkPublish(state, connection, will.key);
  for (const { name } of queuesOf(vhost, clientId))
    checkRight(state, connection, isClean ? "configure" : "read", "queue", name);
  const earlier = state.mqtt.sessions.get(vhost)?.get(clientId);
  if (earlier?.connection !== undefined) {
    const replaced = earlier.connection;
    closeConnection(state, replaced);
    state.output.send(replaced, 0, "mqtt.taken-over", {});
  }
  const remains = earlier !== undefined && advance(state, earlier, isClean);
  // Removing the earlier session cancels a will that is still delayed.
  if (remains) state.mqtt.remove(earlier);
  // Queues can exist without a session, for instance after an import of RabbitMQ's definitions.
  if (isClean) for (const queue of queuesOf(vhost, clientId)) deleteQueue(state, queue);
  const isResumed = remains || queuesOf(vhost, clientId).length > 0;
  state.mqtt.add({ vhost, clientId, connection, expiryMs: expirySeconds * 1_000, leftAt: 0, will });
  state.output.send(connection, channel.number, "mqtt.connect-ok", { isResumed });
}

function checkPublish(state: State, connection: Connection, key: string): void {
  checkRight(state, connection, "write", "exchange", mqttExchange);
  checkTopic(state, connection, "write", mqttExchange, key);
}

function queuesOf(vhost: Vhost, clientId: string): readonly Queue[] {
  return qosLevels.flatMap((qos) => vhost.queues.get(subscriptionQueue(clientId, qos)) ?? []);
}

function willOf(args: Arguments<"mqtt.connect">, { properties, body }: Content): Will | undefined {
  if (args.willKey === "") return undefined;
  // Invalid properties must fail now, because there is no client to refuse when the will is published.
  expiryOf(readProperties(properties));
  const about = { key: args.willKey, retain: args.willRetain, delayMs: args.willDelaySeconds * 1_000 };
  return { ...about, properties: new Uint8Array(properties), body: new Uint8Array(body) };
}

/** Publishes the wills and ends the sessions that are due. */
export function expireSessions(state: State): void {
  for (let i = 0; i < timersMax && state.mqtt.nextDue <= state.time; i++) {
    advance(state, state.mqtt.next!, false);
    processChanges(state);
  }
}

/** Publishes the will of a disconnected session and ends the session, if they are due. Returns whether the session remains. */
function advance(state: State, session: Session, mustEnd: boolean): boolean {
  const { vhost, clientId, will, leftAt, expiryMs } = session;
  const ends = mustEnd || leftAt + expiryMs <= state.time;
  state.mqtt.remove(session);
  if (will !== undefined && (ends || leftAt + will.delayMs <= state.time)) {
    session.will = undefined;
    publishWill(state, session, will);
  }
  if (ends) for (const queue of queuesOf(vhost, clientId)) deleteQueue(state, queue);
  else state.mqtt.add(session);
  return !ends;
}

function publishWill(state: State, { vhost }: Session, { key, body, ...will }: Will): void {
  const known = { ...readProperties(will.properties) };
  // A will's expiry interval begins when the will is published.
  if (known.timestamp !== undefined) known.timestamp = Math.floor(state.wall / 1_000);
  const message = { exchange: mqttExchange, key, properties: writeProperties(known), body };
  if (will.retain) retain(state, vhost, key, message);
  const [exchange, headers] = [exchangeOf(vhost, mqttExchange), known.headers ?? new Map()];
  for (const queue of route(state, vhost, exchange, [key], () => headers, undefined, undefined, true))
    offer(state, queue, message, { expiryMs: expiryOf(known), priority: 0 });
}
