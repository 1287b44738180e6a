import { availableParallelism, totalmem } from "node:os";
import { delayedType, exchangeTypes, hashType } from "../../core/routing/exchange.ts";
import { clusterName, rabbitVersion } from "../../node/access/handshake.ts";
import type { Server } from "../../node/server.ts";
import { badRequest, notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import {
  hasRole,
  noContent,
  nodeName,
  ok,
  type Reply,
  type Request,
  type Route,
  splitAddress,
  vhostOf,
} from "../route.ts";
import { channelsOf, connectionsOf } from "./clients.ts";
import { queuesOf } from "./queues.ts";
import { visibleVhosts } from "./vhosts.ts";

export const knownExchangeTypes: readonly string[] = [...exchangeTypes, delayedType, hashType];

/** Clients choose features by `rabbitmq_version`. */
export const product: Readonly<Record<string, string>> = {
  product_name: "Coterie",
  product_version: rabbitVersion,
  rabbitmq_version: rabbitVersion,
};

/** Typed clients require these fields. */
const runtime = { erlang_version: "0", erlang_full_version: `Node.js ${process.version}` };
const churnRates = Object.fromEntries(
  [
    ...["connection_created", "connection_closed", "channel_created", "channel_closed"],
    ...["queue_declared", "queue_created", "queue_deleted"],
  ].map((name) => [name, 0]),
);

/** Flags for the features that this broker has: RabbitMQ's, and two of its own. All are always enabled. */
const featureFlags: Readonly<Record<string, string>> = {
  detailed_queues_endpoint: "The path /api/queues/detailed",
  implicit_default_bindings: "The default exchange is bound to every queue",
  keep_transient: "Transient queues and exchanges outlast the node that declared them",
  quorum_queue: "Queues of the type quorum",
  stream_filtering: "Consumers of a stream can filter messages",
  stream_queue: "Queues of the type stream",
  strict_delivery: "Corrections to expiry, transactions, per-channel prefetch and cycles of dead letters",
  virtual_host_metadata: "Descriptions and tags of vhosts",
};

function overview(request: Request): Reply {
  const { server, login, rates } = request;
  const vhosts = visibleVhosts(request).map(({ name }) => vhostOf(server, name));
  const queues = queuesOf(vhosts);
  const connections = connectionsOf(request);
  const { totals, message_stats } = rates.of(queues, request.query);
  const node = nodeName(server.id);
  const listeners = request.listeners.map(({ protocol, address, isSecure }) => {
    const { host, port } = splitAddress(address);
    return { node, protocol, ip_address: host, port, tls: isSecure };
  });
  return shown(request, {
    ...product,
    ...runtime,
    management_version: rabbitVersion,
    cluster_name: clusterName(server.machine.state.access),
    cluster_tags: {},
    node_tags: {},
    rates_mode: "basic",
    disable_stats: false,
    enable_queue_totals: false,
    default_queue_type: "classic",
    is_op_policy_updating_enabled: true,
    exchange_types: knownExchangeTypes.map((name) => ({ name, description: name, enabled: true })),
    message_stats,
    queue_totals: totals,
    churn_rates: churnRates,
    statistics_db_event_queue: 0,
    object_totals: {
      connections: connections.length,
      channels: channelsOf(connections).length,
      consumers: queues.reduce((sum, { consumers }) => sum + consumers.size, 0),
      exchanges: vhosts.reduce((sum, { exchanges }) => sum + exchanges.size, 0),
      queues: queues.length,
    },
    ...(hasRole(login, "monitoring") && { node, listeners, contexts: [] }),
  });
}

/** A node knows only its own process. For the other nodes, these numbers are 0. */
function processJson(isOwn: boolean): object {
  return {
    os_pid: isOwn ? String(process.pid) : "0",
    uptime: isOwn ? Math.round(process.uptime() * 1_000) : 0,
    processors: isOwn ? availableParallelism() : 0,
    mem_used: isOwn ? process.memoryUsage.rss() : 0,
  };
}

function nodesOf(server: Server): readonly { readonly name: string }[] {
  const { connectionsMax, bytesMax } = server.settings;
  const { voters, learners } = server.members;
  const { bytes = 0 } = server.metrics();
  return [...new Set([...voters, ...learners, server.id])].map((id) => {
    const connections = server.machine.state.nodes.get(id)?.connections.size ?? 0;
    // Monitors warn by these ratios, so they show the limit that matters here. The listening socket counts too.
    const usage = ["sockets", "fd", "proc"].flatMap((name) => [
      [`${name}_used`, connections + 1],
      [`${name}_total`, connectionsMax],
    ]);
    return {
      name: nodeName(id),
      type: "disc",
      running: server.isVoting(id),
      being_drained: false,
      partitions: [],
      rabbitmq_version: rabbitVersion,
      ...runtime,
      ...processJson(id === server.id),
      ...Object.fromEntries(usage),
      mem_limit:
        process.constrainedMemory() > 0 ? Math.min(process.constrainedMemory(), totalmem()) : totalmem(),
      mem_alarm: false,
      disk_free: Math.max(0, Math.floor(Math.min(bytesMax, Number.MAX_SAFE_INTEGER) - bytes)),
      disk_free_limit: 0,
      disk_free_alarm: server.isFull,
      run_queue: 0,
      rates_mode: "basic",
      enabled_plugins: ["rabbitmq_management"],
      applications: [],
    };
  });
}

async function removeNode({ server, params, wait }: Request): Promise<Reply> {
  const { voters, learners } = server.members;
  const id = [...voters, ...learners].find((id) => [id, nodeName(id)].includes(params.name)) ?? notFound();
  const membership = server.membership ?? badRequest("The broker's log cannot change its members.");
  const refusal = await membership.remove(id, wait);
  return refusal === null ? noContent : badRequest(refusal);
}

function listFeatureFlags(request: Request): Reply {
  const about = { doc_url: "", state: "enabled", stability: "required", provided_by: "rabbit" };
  return listed(
    request,
    Object.entries(featureFlags).map(([name, desc]) => ({ name, desc, ...about })),
  );
}

function enableFeatureFlag({ params: { name } }: Request): Reply {
  return Object.hasOwn(featureFlags, name) ? noContent : notFound();
}

export const clusterRoutes: readonly Route[] = [
  ["GET overview", "management", overview],
  ["GET version", "management", () => ok(rabbitVersion)],
  ["GET nodes", "monitoring", (request) => listed(request, nodesOf(request.server))],
  [
    "GET nodes/:name",
    "monitoring",
    (request) =>
      shown(request, nodesOf(request.server).find(({ name }) => name === request.params.name) ?? notFound()),
  ],
  ["DELETE nodes/:name", "administrator", removeNode],
  ["GET feature-flags", "management", listFeatureFlags],
  ["PUT feature-flags/:name/enable", "administrator", enableFeatureFlag],
  ["GET deprecated-features", "management", () => ok([])],
  ["GET deprecated-features/used", "management", () => ok([])],
  ["GET extensions", "management", () => ok([])],
];
