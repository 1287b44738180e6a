import { connectionId } from "../../core/access/details.ts";
import type { Channel, Connection, Consumer } from "../../core/model.ts";
import type { Server } from "../../node/server.ts";
import { notAuthorised, notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import {
  done,
  hasRole,
  nodeName,
  type Reply,
  type Request,
  type Role,
  type Route,
  splitAddress,
} from "../route.ts";

const nameOf = ({ name, node }: Connection): string => `${name} -> ${nodeName(node.id)}`;
const channelName = ({ connection, number }: Channel): string => `${nameOf(connection)} (${number})`;

function allConnections(server: Server): Connection[] {
  return [...server.machine.state.nodes.values()].flatMap(({ connections }) => [...connections.values()]);
}

/** Users see their own connections. Monitoring users see all. */
export function connectionsOf({ server, login, params }: Request): Connection[] {
  return allConnections(server).filter(
    ({ user, vhost }) =>
      (user === login.user || hasRole(login, "monitoring")) &&
      (!Object.hasOwn(params, "vhost") || vhost.name === params.vhost),
  );
}

export function channelsOf(connections: readonly Connection[]): Channel[] {
  return connections.flatMap(({ channels }) => [...channels.values()]);
}

/** Other users' connections need the role. */
function checkOwner({ login }: Request, user: string, role: Role): void {
  if (user !== login.user && !hasRole(login, role)) notAuthorised("User not authorised to access object");
}

function connectionOf(request: Request, role: Role): Connection {
  const found =
    allConnections(request.server).find((one) => nameOf(one) === request.params.name) ?? notFound();
  checkOwner(request, found.user, role);
  return found;
}

function connectionsOfUser(request: Request, role: Role): Connection[] {
  checkOwner(request, request.params.user, role);
  return allConnections(request.server).filter(({ user }) => user === request.params.user);
}

export function peerOf(connection: Connection): object {
  const { host, port } = splitAddress(connection.name);
  return { name: nameOf(connection), peer_host: host, peer_port: port };
}

function placeOf({ node, user, vhost }: Connection): object {
  return { node: nodeName(node.id), user, vhost: vhost.name, state: "running" };
}

/** A node knows only the addresses of its own listeners. */
function listenerOf({ server, listeners }: Request, { node, about }: Connection): object {
  const protocol = about?.protocol.startsWith("MQTT") ? "mqtt" : "amqp";
  const listener = listeners.find((one) => one.protocol.startsWith(protocol));
  return node.id !== server.id || listener === undefined
    ? {}
    : { ...splitAddress(listener.address), ssl: listener.isSecure };
}

function listConnections(
  request: Request,
  connections: readonly Connection[] = connectionsOf(request),
): Reply {
  return listed(
    request,
    connections.map((connection) => connectionJson(request, connection)),
  );
}

function connectionJson(request: Request, connection: Connection): object {
  const { protocol = "AMQP 0-9-1", connectedAt = 0, properties = {} } = connection.about ?? {};
  const { connection_name: given } = properties;
  return {
    ...peerOf(connection),
    ...placeOf(connection),
    ...listenerOf(request, connection),
    type: "network",
    protocol,
    channels: connection.channels.size,
    connected_at: connectedAt,
    client_properties: properties,
    ...(typeof given === "string" && { user_provided_name: given }),
  };
}

function channelJson(channel: Channel): object {
  return {
    name: channelName(channel),
    number: channel.number,
    ...placeOf(channel.connection),
    connection_details: peerOf(channel.connection),
    confirm: channel.mode === "confirm",
    transactional: channel.mode === "tx",
    consumer_count: channel.consumers.size,
    prefetch_count: channel.prefetch,
    global_prefetch_count: channel.prefetchOfAll,
    messages_unacknowledged: channel.unacked.size,
    // The entry that stores a message also confirms it.
    messages_unconfirmed: 0,
  };
}

export function consumerJson(consumer: Consumer): object {
  const { tag, channel, queue, noAck, exclusive, prefetch, priority } = consumer;
  const { connection, number } = channel;
  const isSingle = queue?.settings.singleActive === true;
  const active = !isSingle || queue.active === consumer;
  return {
    consumer_tag: tag,
    queue: { name: queue?.name ?? "amq.rabbitmq.reply-to", vhost: connection.vhost.name },
    channel_details: {
      ...peerOf(connection),
      name: channelName(channel),
      connection_name: nameOf(connection),
      node: nodeName(connection.node.id),
      number,
      user: connection.user,
    },
    ack_required: !noAck,
    active,
    activity_status: !isSingle ? "up" : active ? "single_active" : "waiting",
    arguments: priority === 0 ? {} : { "x-priority": priority },
    consumer_timeout: 0,
    exclusive,
    prefetch_count: prefetch,
  };
}

function close({ server, headers, wait }: Request, connections: readonly Connection[]): Promise<Reply> {
  const reason = String(headers["x-reason"] ?? "Closed via management plugin");
  const closing = connections.map((one) =>
    server.admin.closeConnection(connectionId(one), { reason, ...wait }),
  );
  return done(Promise.all(closing));
}

function showChannel(request: Request): Reply {
  const channels = channelsOf(allConnections(request.server));
  const channel = channels.find((one) => channelName(one) === request.params.name) ?? notFound();
  checkOwner(request, channel.connection.user, "monitoring");
  const consumers = [...channel.consumers.values()].map(consumerJson);
  return shown(request, { ...channelJson(channel), consumer_details: consumers });
}

const listChannels = (request: Request): Reply =>
  listed(request, channelsOf(connectionsOf(request)).map(channelJson));

function listConsumers(request: Request): Reply {
  const consumers = channelsOf(connectionsOf(request)).flatMap((channel) => [...channel.consumers.values()]);
  return listed(request, consumers.map(consumerJson));
}

export const clientRoutes: readonly Route[] = [
  ["GET connections", "management", listConnections],
  ["GET vhosts/:vhost/connections", "management", listConnections],
  [
    "GET connections/username/:user",
    "management",
    (request) => listConnections(request, connectionsOfUser(request, "monitoring")),
  ],
  [
    "DELETE connections/username/:user",
    "management",
    (request) => close(request, connectionsOfUser(request, "administrator")),
  ],
  [
    "GET connections/:name",
    "management",
    (request) => shown(request, connectionJson(request, connectionOf(request, "monitoring"))),
  ],
  [
    "DELETE connections/:name",
    "management",
    (request) => close(request, [connectionOf(request, "administrator")]),
  ],
  [
    "GET connections/:name/channels",
    "management",
    (request) => listed(request, channelsOf([connectionOf(request, "monitoring")]).map(channelJson)),
  ],
  ["GET channels", "management", listChannels],
  ["GET vhosts/:vhost/channels", "management", listChannels],
  ["GET channels/:name", "management", showChannel],
  ["GET consumers", "management", listConsumers],
  ["GET consumers/:vhost", "management", listConsumers],
];
