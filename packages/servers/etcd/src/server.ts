import type { RequestListener } from "node:http";
import { networkInterfaces } from "node:os";
import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { chooseOptions } from "@coterie/options";
import { ListenerCertificates } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import { addAuth } from "./access/auth.ts";
import { Admission } from "./admission.ts";
import { Calls } from "./calls.ts";
import { EtcdOptionError } from "./errors.ts";
import { handleJson } from "./gateway.ts";
import { type Listener, listen } from "./listener.ts";
import { CallCounts } from "./monitoring/call-counts.ts";
import { addGrpcHealth, Health } from "./monitoring/health.ts";
import { monitoringHandler } from "./monitoring/http.ts";
import { LogSampler } from "./monitoring/log-sampler.ts";
import { metricsText } from "./monitoring/metrics.ts";
import { PeerProbes } from "./monitoring/peer-probes.ts";
import { type EtcdOptions, optionTable } from "./options.ts";
import { skipLostRevisions } from "./run/first-start.ts";
import { Backend } from "./service/backend.ts";
import { compactRegularly } from "./service/kv/auto-compaction.ts";
import { addKeys } from "./service/kv/kv.ts";
import { addLeases } from "./service/leases.ts";
import { addElections } from "./service/locks/elections.ts";
import { addLocks } from "./service/locks/locks.ts";
import { addMaintenance } from "./service/maintenance/maintenance.ts";
import { keepQuota } from "./service/maintenance/quota.ts";
import { Members, memberIdOf } from "./service/members.ts";
import { addWatches } from "./service/watches/watches.ts";

export interface EtcdServer extends AsyncDisposable {
  /** The address that clients connect to, such as `127.0.0.1:2379`. */
  readonly address: string;
  /** Metrics for Prometheus under etcd's names, as served at `/metrics`. */
  metrics(): string;
}

/** Adds the calls of all services. */
export function addServices(calls: Calls, backend: Backend, members: Members): void {
  for (const add of [addKeys, addWatches, addLeases, addAuth, addLocks, addElections]) add(calls, backend);
  addMaintenance(calls, backend, members);
  members.addCalls(calls);
}

/** Serves a store to etcd's clients. Throws `EtcdOptionError`, and `StoreOptionError` if the store has several groups. */
export function serveEtcd(host: Host, store: Store, options: EtcdOptions): Promise<EtcdServer & Closable> {
  return openServer(host, store, options, async () => {});
}

/** Like `serveEtcd`. Clients can connect only after `prepare` has finished. */
export async function openServer(
  host: Host,
  store: Store,
  options: EtcdOptions,
  prepare: (backend: Backend) => Promise<void>,
): Promise<EtcdServer & Closable> {
  const settings = chooseOptions("serveEtcd", options, optionTable, EtcdOptionError);
  requireHost("serveEtcd", host);
  const { voters, address, tls, advertise, peerUrls, clientUrls, compaction, requestBytesMax } = settings;
  const backend = new Backend(host, store, memberIdOf([...voters].sort().join()), memberIdOf(host.id));
  backend.txnOpsMax = settings.txnOpsMax;
  backend.progressMs = settings.progressMs;
  const members = new Members(backend, voters, clientUrls);
  const counts = new CallCounts(() => host.clock.now());
  const calls = new Calls(counts, () => backend.api.status().leader !== null, host.clock);
  addServices(calls, backend, members);
  addGrpcHealth(calls);
  const probes = new PeerProbes(host, () => members.ids);
  members.isDown = probes.isDown;
  members.joinRefusal = settings.joinRefusal;
  const sampler = new LogSampler(backend);
  const certificates = new ListenerCertificates(host);
  const tasks: Disposable[] = [members, probes, sampler, certificates];
  if (settings.quotaBytes !== null) tasks.push(keepQuota(backend, settings.quotaBytes));
  if (compaction !== null) tasks.push(compactRegularly(backend, compaction));

  const listeners: Listener[] = [];
  const forMetrics: Listener[] = [];
  const sources = {
    backend,
    members,
    counts,
    health: new Health(backend, members),
    sampler,
    probes,
    listeners,
  };
  const monitor = monitoringHandler(sources, ["/metrics"]);
  const plain: RequestListener = (request, response) => {
    if (!(settings.json && handleJson(calls, request, response))) monitor(request, response);
  };
  const close = async (): Promise<void> => {
    for (const task of tasks) task[Symbol.dispose]();
    for (const listener of [...listeners, ...forMetrics]) await listener[Symbol.asyncDispose]();
  };
  try {
    const more = settings.listeners.map((one) => ({ ...one, tls: one.tls ?? null, requestBytesMax }));
    // Liveness probes succeed while the server prepares.
    for (const at of more.filter(({ isForMetrics }) => isForMetrics))
      forMetrics.push(await listen(null, monitoringHandler(sources, ["/metrics", "/"]), at, certificates));
    await prepare(backend);
    await skipLostRevisions(backend);
    calls.admission = new Admission(backend);
    tasks.push(calls.admission);
    for (const at of [settings, ...more.filter(({ isForMetrics }) => !isForMetrics)])
      listeners.push(await listen(calls.serve, plain, at, certificates, calls.admission));
    sources.health.isStarted = true;
  } catch (error) {
    await close();
    throw error;
  }

  const { port } = listeners[0]!;
  const own = `${tls ? "https" : "http"}://${reachableHost(address, peerUrls)}:${port}`;
  void members.announce(advertise.length > 0 ? advertise : [own], peerUrls, settings.name ?? undefined);
  return closable({
    address: `${address}:${port}`,
    metrics: () => metricsText(sources),
    [Symbol.asyncDispose]: close,
  });
}

/** The host of a URL for clients. Clients cannot connect to "all interfaces", so they get the host that members use. */
function reachableHost(address: string, [peerUrl = ""]: readonly string[]): string {
  if (address !== "0.0.0.0" && address !== "::") return address.includes(":") ? `[${address}]` : address;
  const ofPeers = URL.canParse(peerUrl) ? new URL(peerUrl).hostname : "";
  if (!/^(|0\.0\.0\.0|\[::1?\]|localhost|127\..*)$/.test(ofPeers)) return ofPeers;
  const all = Object.values(networkInterfaces()).flat();
  return all.find((one) => one?.family === "IPv4" && !one.internal)?.address ?? "127.0.0.1";
}
