import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import type { ReplicatedStore } from "../node/replicated-store.ts";

/** The transport's gauges. All other metrics of the transport are counters, although their names do not end in `_total`. */
const transportGauges: readonly string[] = [
  "transport_peers",
  "transport_links",
  "transport_outbox_bytes",
  "transport_outbox_records",
];

export interface Metrics {
  readonly contentType: string;
  /** Records the duration of a request. */
  observe(method: string, route: string, status: number, seconds: number): void;
  /** Records the duration of a disk sync. */
  synced(seconds: number): void;
  /** All metrics as Prometheus text, including the store's current metrics. */
  text(store: ReplicatedStore): Promise<string>;
}

/** Measuring the event loop's lag wakes the process 100 times a second, so this waits for the first request for metrics. */
function addProcessMetrics(register: Registry): void {
  const { user, system } = process.cpuUsage();
  collectDefaultMetrics({ register });
  // These counters would otherwise begin now, and not at the start of the process.
  for (const [name, microseconds] of Object.entries({
    cpu_user: user,
    cpu_system: system,
    cpu: user + system,
  }))
    (register.getSingleMetric(`process_${name}_seconds_total`) as Counter).inc(microseconds / 1e6);
}

/** Metrics of the process, of requests, of the disk and of the store's packages. */
export function createMetrics(): Metrics {
  const registry = new Registry();
  const registers = [registry];
  let isScraped = false;
  const requests = new Histogram({
    name: "coterie_http_request_seconds",
    help: "Time from a request's headers to the end of its response.",
    labelNames: ["method", "route", "status"],
    buckets: [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5],
    registers,
  });
  const syncs = new Histogram({
    name: "coterie_disk_sync_seconds",
    help: "Duration of a disk sync. Every write to the cluster waits for the disks of a majority.",
    buckets: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5],
    registers,
  });
  const gauges = new Map<string, Gauge>();
  const counters = new Map<string, Counter>();
  const named = <Metric>(all: Map<string, Metric>, name: string, make: () => Metric): Metric => {
    const metric = all.get(name) ?? make();
    all.set(name, metric);
    return metric;
  };
  const set = (name: string, value: number): void => {
    const about = { name: `coterie_${name}`, help: `${name} of this node.`, registers };
    if (!name.endsWith("_total")) return named(gauges, name, () => new Gauge(about)).set(value);
    const counter = named(counters, name, () => new Counter(about));
    counter.reset();
    counter.inc(value);
  };
  return {
    contentType: registry.contentType,
    observe(method, route, status, seconds) {
      requests.observe({ method, route, status }, seconds);
    },
    synced(seconds) {
      syncs.observe(seconds);
    },
    async text(store) {
      if (!isScraped) addProcessMetrics(registry);
      isScraped = true;
      for (const [name, value] of Object.entries(store.metrics())) {
        set(name, value);
        // The counter is also set under its name without `_total`, because existing dashboards use this name.
        if (name.startsWith("transport_") && !transportGauges.includes(name)) set(`${name}_total`, value);
      }
      set("keys", store.size());
      return registry.metrics();
    },
  };
}
