import { hostname } from "node:os";
import { readEnsemble } from "../../core/ensemble.ts";
import { ensembleOf } from "../../core/reconfiguration.ts";
import type { ClientConnection, Server } from "../server.ts";
import {
  isServing,
  modeOf,
  monitoredValues,
  nameOf,
  notServing,
  portOf,
  resetConnections,
  resetServer,
  traceMask,
  version,
  watched,
  watchedBySession,
} from "./statistics.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Java's longs have a sign. */
const long = (session: bigint): bigint => BigInt.asIntN(64, session);

const bySession = (paths: Iterable<readonly [bigint, Iterable<string>]>): Fields =>
  Object.fromEntries([...paths].map(([session, all]) => [long(session), [...all]]));

const serverId = (id: string | null): number => (/^\d+$/.test(id ?? "") ? Number(id) : -1);

const serversOf = ({ tree, settings }: Server) =>
  readEnsemble(ensembleOf(tree, settings.configuration)).servers;

function connections(server: Server): Fields {
  const describe = (one: ClientConnection): Fields => ({
    remote_socket_address: `${one.address}:${one.port}`,
    interest_ops: 1,
    outstanding_requests: one.queued,
    packets_received: one.received,
    packets_sent: one.sent,
    session_id: long(one.session),
    last_operation: nameOf(one.lastOperation),
    established: one.openedAt,
    session_timeout: one.timeoutMs,
  });
  const all = [...server.connections];
  return {
    connections: all.filter((one) => !one.isSecure).map(describe),
    secure_connections: all.filter((one) => one.isSecure).map(describe),
  };
}

function serverStats(server: Server): Fields {
  const values = monitoredValues(server);
  return {
    version,
    read_only: server.isReadOnly,
    server_stats: {
      packets_sent: values.packets_sent,
      packets_received: values.packets_received,
      server_state: modeOf(server),
      last_processed_zxid: server.zxid,
      outstanding_requests: values.outstanding_requests,
      avg_latency: values.avg_latency,
      max_latency: values.max_latency,
      min_latency: values.min_latency,
      num_alive_client_connections: values.num_alive_connections,
      uptime: values.uptime,
      auth_failed_count: values.auth_failed_count,
    },
    node_count: values.znode_count,
  };
}

function leader(server: Server): Fields {
  if (modeOf(server) === "standalone") return { error: "server is not initialized" };
  const { id, leader: current } = server.status;
  const host = /^(\[[^\]]+\]|[^:]+)/.exec(serversOf(server).get(current ?? "") ?? "")?.[0] ?? "";
  return { is_leader: current === id, leader_id: serverId(current), leader_ip: host };
}

function watchesByPath({ watches }: Server): Fields {
  const sessions = new Map<string, Set<bigint>>();
  for (const [path, watchers] of watches.all())
    for (const watcher of watchers)
      sessions.set(path, (sessions.get(path) ?? new Set()).add(long((watcher as ClientConnection).session)));
  return { path_to_session_ids: Object.fromEntries([...sessions].map(([path, all]) => [path, [...all]])) };
}

const silent =
  (reset: (server: Server) => void) =>
  (server: Server): Fields => {
    reset(server);
    return {};
  };

/** The commands by their names, of which the first is the main one. */
const commands: readonly (readonly [names: readonly string[], run: (server: Server) => Fields])[] = [
  [
    ["configuration", "conf", "config"],
    ({ address, settings, sessionMs, status }) => ({
      client_port: portOf(address),
      tick_time: settings.tickMs,
      max_client_cnxns: settings.connectionsPerAddressMax,
      min_session_timeout: sessionMs.shortest,
      max_session_timeout: sessionMs.longest,
      server_id: serverId(status.id),
    }),
  ],
  [["connection_stat_reset", "crst"], silent(resetConnections)],
  [["connections", "cons"], connections],
  [["dump"], ({ tree }) => ({ session_id_to_ephemeral_paths: bySession(tree.ephemerals) })],
  [
    ["environment", "env", "envi"],
    () => ({ "zookeeper.version": version, "host.name": hostname(), "node.version": process.versions.node }),
  ],
  [["get_trace_mask", "gtmk"], () => ({ tracemask: traceMask })],
  [["is_read_only", "isro"], ({ isReadOnly }) => ({ read_only: isReadOnly })],
  [["leader", "lead"], leader],
  [["monitor", "mntr"], (server) => ({ version, server_state: modeOf(server), ...monitoredValues(server) })],
  [["ruok"], () => ({})],
  [["server_stats", "srvr"], serverStats],
  [["stat_reset", "srst"], silent(resetServer)],
  [["stats", "stat"], (server) => ({ ...serverStats(server), ...connections(server) })],
  [
    ["watch_summary", "wchs"],
    (server) => {
      const { connections: watchers, paths, total } = watched(server);
      return { num_connections: watchers, num_paths: paths, num_total_watches: total };
    },
  ],
  [["watches", "wchc"], (server) => ({ session_id_to_watched_paths: bySession(watchedBySession(server)) })],
  [["watches_by_path", "wchp"], watchesByPath],
  [
    ["zabstate"],
    (server) => {
      if (modeOf(server) === "standalone") return { voting: false, zabstate: "" };
      const { id, leader: current } = server.status;
      return { voting: server.voters.includes(id), zabstate: current === null ? "election" : "broadcast" };
    },
  ],
];

/** Commands that work without a leader. */
const always = new Set(["environment", "get_trace_mask", "monitor", "zabstate"]);

export const commandNames: readonly string[] = commands.map(([names]) => names[0]!);

/** Returns the response of ZooKeeper's AdminServer. As there, a failure is the field `error`. */
export function runCommand(server: Server, name: string): Fields {
  const [[command = name] = [], run] = commands.find(([names]) => names.includes(name)) ?? [];
  if (run === undefined) return { command, error: `Unknown command: ${name}` };
  if (!isServing(server) && !always.has(command)) return { command, error: notServing };
  const { error = null, ...fields } = run(server);
  return { ...fields, command, error };
}
