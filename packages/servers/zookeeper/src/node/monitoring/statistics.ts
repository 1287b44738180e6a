// The values that the four-letter words, the admin server and the port for Prometheus report.
import { processMetrics } from "@coterie/service-kit/internal/node";
import { op } from "../../core/codes.ts";
import type { ClientConnection, Server } from "../server.ts";

/** Clients derive the supported features from the version. Some also parse the date in the format of older versions. */
export const version = "3.8.0-coterie, built on 12/23/2026 00:00 UTC";
export const notServing = "This ZooKeeper instance is not currently serving requests";
/** ZooKeeper's default. */
export const traceMask = 306;

export const isServing = ({ status, isReadOnly }: Server): boolean => status.leader !== null || isReadOnly;

/** ZooKeeper reports -1 for a port that is not open. */
export const portOf = (address: string | undefined): number => Number(address?.replace(/.*:/, "") ?? -1);

export function modeOf({ voters, status, isReadOnly }: Server): string {
  if (isReadOnly) return "read-only";
  if (!voters.includes(status.id)) return "observer";
  if (voters.length === 1) return "standalone";
  return status.leader === status.id ? "leader" : "follower";
}

/** The number of nodes as ZooKeeper reports it. ZooKeeper counts the root twice, under two names. */
export const nodeCount = ({ tree }: Server): number => tree.nodes.size + 1;

export const outstanding = ({ connections }: Server): number =>
  [...connections].reduce((sum, { queued }) => sum + queued, 0);

export function watched({ watches }: Server): Readonly<Record<"connections" | "paths" | "total", number>> {
  const all = [...watches.all()];
  return {
    connections: new Set(all.flatMap(([, watchers]) => [...watchers])).size,
    paths: new Set(all.map(([path]) => path)).size,
    total: all.reduce((sum, [, watchers]) => sum + watchers.size, 0),
  };
}

export function watchedBySession({ watches }: Server): ReadonlyMap<bigint, ReadonlySet<string>> {
  const paths = new Map<bigint, Set<string>>();
  for (const [path, watchers] of watches.all())
    for (const { session } of watchers as ReadonlySet<ClientConnection>)
      paths.set(session, (paths.get(session) ?? new Set()).add(path));
  return paths;
}

/** The `# HELP` text of each of the `monitoredValues`. */
export const descriptions: Readonly<Record<string, string>> = {
  avg_latency: "Average duration of a request, in milliseconds.",
  min_latency: "Shortest duration of a request, in milliseconds.",
  max_latency: "Longest duration of a request, in milliseconds.",
  packets_received: "Packets received from clients.",
  packets_sent: "Packets sent to clients.",
  num_alive_connections: "Number of clients that are connected to this server.",
  outstanding_requests: "Requests that are waiting for their reply.",
  znode_count: "Number of nodes in the tree.",
  watch_count: "Number of watches on this server.",
  ephemerals_count: "Number of ephemeral nodes.",
  approximate_data_size: "Size of the tree, in bytes.",
  global_sessions: "Number of sessions in the ensemble.",
  auth_failed_count: "Authentications that have failed.",
  uptime: "Time since this server started, in milliseconds.",
  open_file_descriptor_count: "Number of open files and sockets.",
  max_file_descriptor_count: "The limit for open files and sockets.",
  learners: "On the leader: the number of other servers.",
  synced_followers: "On the leader: the other voters that have caught up.",
  pending_syncs: "On the leader: the other voters that have not caught up.",
  quorum_size: "On the leader: the number of voters.",
};

export function monitoredValues(server: Server): Readonly<Record<string, number>> {
  const { counters, connections, tree, latency } = server;
  return {
    avg_latency: Math.round(latency.average * 10_000) / 10_000,
    min_latency: Math.round(latency.min),
    max_latency: Math.round(latency.max),
    packets_received: counters.received,
    packets_sent: counters.sent,
    num_alive_connections: connections.size,
    outstanding_requests: outstanding(server),
    znode_count: nodeCount(server),
    watch_count: watched(server).total,
    ephemerals_count: [...tree.ephemerals.values()].reduce((sum, { size }) => sum + size, 0),
    approximate_data_size: tree.bytes,
    global_sessions: server.sessions.size,
    auth_failed_count: counters.authFailed,
    uptime: Math.round(server.clock.now() - server.startedAt),
    ...descriptors(),
    ...server.followers(),
  };
}

/** The number of open files and sockets, and their limit, if the system reports them. */
function descriptors(): Readonly<Record<string, number>> {
  const { process_open_fds: open, process_max_fds: max = Number.NaN } = processMetrics();
  return open === undefined ? {} : { open_file_descriptor_count: open, max_file_descriptor_count: max };
}

export function nameOf(type: number | undefined): string {
  return Object.entries(op).find(([, known]) => known === type)?.[0] ?? "NA";
}

export function resetConnections({ connections }: Server): void {
  for (const connection of connections) Object.assign(connection, { received: 0, sent: 0 });
}

export function resetServer({ counters, latency }: Server): void {
  Object.assign(counters, { received: 0, sent: 0 });
  latency.reset();
}
