// The metrics that every kind of node has, so that one dashboard and one set of alert rules serve all of them.

import {
  type GroupMeasurement,
  groupGauges,
  type MeasuredLog,
  measureGroup,
  refusedWritesMetric,
  writesMetric,
} from "@coterie/log-engine/internal";
import type { Host, MetricsDescription } from "@coterie/node-kit";
import {
  healthDescription,
  labelsOf,
  type MetricsText,
  transportDescription,
} from "@coterie/node-kit/internal";
import { addRoundTrips, measureRoundTrips } from "./round-trips.ts";

export function addGroupMetrics(text: MetricsText, groups: readonly GroupMeasurement[]): void {
  for (const [key, { name, help }] of Object.entries(groupGauges))
    text.gauge(
      `coterie_${name}`,
      groups.map(({ group, gauges }) => [labelsOf({ group }), gauges[key as keyof typeof gauges]]),
      help,
    );
  text.counter(
    `coterie_${refusedWritesMetric.name}`,
    groups.map(({ group, refusedWrites = 0 }) => [labelsOf({ group }), refusedWrites]),
    refusedWritesMetric.help,
  );
  text.histogram(
    `coterie_${writesMetric.name}`,
    groups.flatMap(({ group, writes }) => (writes ? [[labelsOf({ group }), writes] as const] : [])),
    writesMetric.help,
  );
}

const described = (
  { prefix, gauges, counters }: MetricsDescription,
  ...keys: string[]
): Record<string, string> =>
  Object.fromEntries(keys.map((key) => [`${prefix}_${key}`, gauges[key] ?? counters[key]!]));

/** The descriptions of the host's metrics that the dashboard and the alert rules use. */
export const hostGauges: Readonly<Record<string, string>> = {
  ...described(transportDescription, "certificate_expiry_timestamp_seconds", "certificate_expiring"),
  listener_certificate_expiry_timestamp_seconds:
    "When the first certificate or authority of the ports for clients expires, in Unix time.",
  listener_certificate_expiring:
    "1 if a certificate of the ports for clients is overdue for renewal or not valid, otherwise 0.",
  ...described(healthDescription, "problems"),
};

export const hostCounters: Readonly<Record<string, string>> = {
  ...described(healthDescription, "damage_found", "repairs", "scrub_passes"),
  ...described(transportDescription, "bytes_sent", "dropped_outbox_full", "refused_here", "refused_there"),
};

/** Adds all of the common metrics, for a server that does not export the host's metrics itself. */
export function addServerMetrics(
  text: MetricsText,
  host: Pick<Host, "metrics"> & Partial<Pick<Host, "transport">>,
  log: MeasuredLog,
): void {
  const values = host.metrics();
  for (const [type, descriptions] of [
    ["gauge", hostGauges],
    ["counter", hostCounters],
  ] as const)
    for (const [name, help] of Object.entries(descriptions))
      if (name in values)
        text[type](`coterie_${name}${type === "counter" ? "_total" : ""}`, values[name]!, help);
  addGroupMetrics(text, [measureGroup(log)]);
  addRoundTrips(text, measureRoundTrips(host, [log]));
}
