import type { Host } from "@coterie/host";
import { healthDescription, transportDescription } from "@coterie/node-kit/internal";
import {
  addGroupMetrics,
  addRoundTrips,
  Histogram,
  labelsOf,
  MetricsText,
  measureGroup,
  measureRoundTrips,
  type OpenGroups,
} from "@coterie/service-kit/internal/node";
import { type Counter, collectDefaultMetrics, Registry } from "prom-client";
import type { ReplicatedStore } from "../node/replicated-store.ts";

/** Whether a metric is one of the host's counters, whose keys do not end in `_total`. */
const lacksSuffix = (name: string): boolean =>
  !name.endsWith("_total") &&
  [healthDescription, transportDescription].some(
    ({ prefix, gauges = {} }) =>
      name.startsWith(`${prefix}_`) && !Object.hasOwn(gauges, name.slice(prefix.length + 1)),
  );

const requestSeconds: readonly number[] = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5];

export interface Metrics {
  readonly contentType: string;
  /** Records the duration of a request. */
  observe(method: string, route: string, status: number, seconds: number): void;
  /** Records the duration of a disk sync. */
  synced(seconds: number): void;
  /** Adds the metrics of the groups that are in this map at each request. */
  watch(groups: OpenGroups, host: Host): void;
  /** All metrics as Prometheus text, including the store's current metrics. */
  text(store: ReplicatedStore): Promise<string>;
}

/**
 * The metrics of the process are prom-client's. Measuring the event loop's lag wakes the process 100 times a second, so this
 * waits for the first request for metrics.
 */
function measureProcess(): Registry {
  const register = new Registry();
  const { user, system } = process.cpuUsage();
  collectDefaultMetrics({ register });
  // These counters would otherwise begin now, and not at the start of the process.
  for (const [name, microseconds] of Object.entries({
    cpu_user: user,
    cpu_system: system,
    cpu: user + system,
  }))
    (register.getSingleMetric(`process_${name}_seconds_total`) as Counter).inc(microseconds / 1e6);
  return register;
}

/** Metrics of the process, of requests, of the disk and of the store's packages. */
export function createMetrics(): Metrics {
  let ofProcess: Registry | undefined;
  let groups: OpenGroups = new Map();
  let host: Partial<Host> = {};
  const requests = new Map<string, Histogram>();
  const syncs = new Histogram([0.0005, ...requestSeconds]);
  return {
    contentType: Registry.PROMETHEUS_CONTENT_TYPE,
    observe(method, route, status, seconds) {
      const labels = labelsOf({ method, route, status });
      if (!requests.has(labels)) requests.set(labels, new Histogram(requestSeconds));
      requests.get(labels)!.observe(seconds);
    },
    synced: (seconds) => syncs.observe(seconds),
    watch(open, ofGroups) {
      host = ofGroups;
      groups = open;
    },
    async text(store) {
      const text = new MetricsText();
      const ofRequests = "Time from a request's headers to the end of its response.";
      const ofSyncs =
        "Duration of a disk sync. Every write to the cluster waits for the disks of a majority.";
      text.histogram("coterie_http_request_seconds", requests, ofRequests);
      text.histogram("coterie_disk_sync_seconds", syncs, ofSyncs);
      for (const [name, value] of Object.entries({ ...store.metrics(), keys: store.size() }))
        text.add(`coterie_${name}${lacksSuffix(name) ? "_total" : ""}`, value, `${name} of this node.`);
      addGroupMetrics(text, [...groups.values()].map(measureGroup));
      addRoundTrips(text, measureRoundTrips(host, groups.values()));
      ofProcess ??= measureProcess();
      return `${text}${await ofProcess.metrics()}`;
    },
  };
}
