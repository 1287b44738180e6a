import { addProcessMetrics, addServerMetrics, MetricsText } from "@coterie/service-kit/internal/node";
import type { Listener } from "../listener.ts";
import type { Backend } from "../service/backend.ts";
import { type Members, memberIdOf } from "../service/members.ts";
import { clusterVersion, version } from "../version.ts";
import type { CallCounts } from "./call-counts.ts";
import type { Health } from "./health.ts";
import type { LogSampler } from "./log-sampler.ts";
import { descriptions } from "./metric-descriptions.ts";
import type { PeerProbes } from "./peer-probes.ts";

export interface MetricsSources {
  readonly backend: Backend;
  readonly members: Members;
  readonly counts: CallCounts;
  readonly health: Health;
  readonly sampler: LogSampler;
  readonly probes: PeerProbes;
  /** The listeners for clients. */
  readonly listeners: readonly Listener[];
}

const writes = ["KV/Put", "KV/DeleteRange", "KV/Txn", "KV/Compact", "Lease/LeaseGrant", "Lease/LeaseRevoke"];
const streamTypes: Readonly<Record<string, string>> = {
  "Watch/Watch": "bidi_stream",
  "Lease/LeaseKeepAlive": "bidi_stream",
  "Maintenance/Snapshot": "server_stream",
  "Election/Observe": "server_stream",
  "/grpc.health.v1.Health/Watch": "server_stream",
};

/** Metrics under etcd's names, which dashboards and alerts use. */
export function metricsText(sources: MetricsSources): string {
  const text = new MetricsText(descriptions);
  sources.sampler.sample();
  for (const add of [addServer, addStore, addNetwork, addCalls]) add(text, sources);
  addProcessMetrics(text);
  addServerMetrics(text, sources.backend.host, sources.backend.api.log);
  return String(text);
}

const hexId = (id: string): string => BigInt(memberIdOf(id)).toString(16);

function addServer(text: MetricsText, { backend, members, counts, health, sampler }: MetricsSources): void {
  const { api, host } = backend;
  const { leader, commitIndex, appliedIndex } = api.status();
  const failed = writes.reduce((sum, path) => sum + (counts.of(path).handled.get("Unavailable") ?? 0), 0);
  text.gauge("etcd_server_version", [[`server_version="${version}"`, 1]]);
  text.gauge("etcd_cluster_version", [[`cluster_version="${clusterVersion.slice(0, -2)}"`, 1]]);
  text.gauge("etcd_server_id", [[`server_id="${hexId(host.id)}"`, 1]]);
  text.gauge("etcd_server_has_leader", Number(leader !== null));
  text.gauge("etcd_server_is_leader", Number(leader === host.id));
  text.gauge("etcd_server_is_learner", Number(members.isLearner));
  text.counter("etcd_server_leader_changes_seen_total", sampler.leaderChanges);
  text.gauge("etcd_server_proposals_committed_total", commitIndex);
  text.gauge("etcd_server_proposals_applied_total", appliedIndex);
  text.gauge("etcd_server_proposals_pending", api.log.metrics().pending_proposals ?? 0);
  text.counter("etcd_server_proposals_failed_total", failed);
  text.counter("etcd_server_health_success", health.successes);
  text.counter("etcd_server_health_failures", health.failures);
}

function addStore(text: MetricsText, { backend: { api, store }, counts, sampler }: MetricsSources): void {
  const { store_bytes: bytes = 0, store_keys: keys = 0 } = store.metrics();
  text.gauge("etcd_server_quota_backend_bytes", api.bytesMax);
  text.gauge("etcd_mvcc_db_total_size_in_bytes", bytes);
  text.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", bytes);
  text.gauge("etcd_debugging_mvcc_keys_total", keys);
  text.gauge("etcd_debugging_mvcc_current_revision", api.revision);
  text.gauge("etcd_debugging_mvcc_compact_revision", api.compacted);
  for (const [name, call] of Object.entries({
    range: "Range",
    put: "Put",
    delete: "DeleteRange",
    txn: "Txn",
  }))
    text.counter(`etcd_mvcc_${name}_total`, counts.of(`KV/${call}`).handled.get("OK") ?? 0);
  const { started, handled } = counts.of("Watch/Watch");
  text.gauge(
    "etcd_debugging_mvcc_watch_stream_total",
    [...handled.values()].reduce((open, ended) => open - ended, started),
  );
  text.histogram("etcd_disk_wal_fsync_duration_seconds", sampler.syncSeconds);
  // Writes wait for no other commit than the sync of the log.
  text.histogram("etcd_disk_backend_commit_duration_seconds", sampler.syncSeconds);
}

function addNetwork(text: MetricsText, { backend, probes, listeners }: MetricsSources): void {
  const traffic = listeners.map((listener) => listener.traffic());
  for (const way of ["received", "sent"] as const)
    text.counter(
      `etcd_network_client_grpc_${way}_bytes_total`,
      traffic.reduce((sum, one) => sum + one[way], 0),
    );
  const { bytesSent = 0, bytesReceived = 0 } = backend.host.transport.metrics();
  text.counter("etcd_network_peer_sent_bytes_total", bytesSent);
  text.counter("etcd_network_peer_received_bytes_total", bytesReceived);
  const peers = [...probes.peers].map(([id, peer]) => [`To="${hexId(id)}"`, peer] as const);
  text.counter(
    "etcd_network_peer_sent_failures_total",
    peers.map(([to, peer]) => [to, peer.failures]),
  );
  text.histogram(
    "etcd_network_peer_round_trip_time_seconds",
    peers.map(([to, peer]) => [to, peer.roundTripSeconds]),
  );
}

function addCalls(text: MetricsText, { counts }: MetricsSources): void {
  const all = [...counts.byPath].map(([path, one]) => [labelsOf(path), one] as const);
  text.counter(
    "grpc_server_started_total",
    all.map(([labels, { started }]) => [labels, started]),
  );
  text.counter(
    "grpc_server_handled_total",
    all.flatMap(([labels, { handled }]) =>
      [...handled].map(([code, count]) => [`grpc_code="${code}",${labels}`, count] as const),
    ),
  );
  text.histogram(
    "grpc_server_handling_seconds",
    all.map(([labels, { seconds }]) => [labels, seconds]),
  );
}

function labelsOf(path: string): string {
  const [service = "", method] = path.split("/").slice(-2);
  const owner = service === "Lock" ? "v3lockpb" : service === "Election" ? "v3electionpb" : "etcdserverpb";
  const name = service.includes(".") ? service : `${owner}.${service}`;
  return `grpc_method="${method}",grpc_service="${name}",grpc_type="${streamTypes[path] ?? "unary"}"`;
}
