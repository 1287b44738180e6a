import type { NodeId } from "@coterie/ports";
import type { Host } from "../host/host.ts";
import { requireHost } from "../host/require-host.ts";
import { healthDescription, roundTripMetric, roundTripsTo, transportDescription } from "./host-metrics.ts";
import { type Metric, type MetricsDescription, type MetricsSource, snakeCase } from "./metrics.ts";
import { type HistogramData, labelsOf, MetricsText, type Series } from "./metrics-text.ts";

/** How many parts get their own value of one label, such as `group`. All further parts share the value `(other)`. */
const labelsMax = 2_000;
const other = "(other)";

/** Each kind of host measures these under their prefix. */
const ofEveryHost: readonly MetricsDescription[] = [healthDescription, transportDescription];

/**
 * Returns the metrics of everything that runs on the host, in Prometheus's text format. Serve them with the content type
 * `text/plain; version=0.0.4`. The metrics of the process are not included.
 */
export function prometheusMetrics(host: Host): string {
  requireHost("prometheusMetrics", host);
  const families = new Families();
  const labels = new PartLabels();
  const peers = new Set<NodeId>();
  for (const {
    name,
    source,
    description = ofEveryHost.find(({ prefix }) => prefix === name),
  } of host.measured()) {
    if (description === undefined) {
      for (const [key, value] of Object.entries(source()))
        families.addUndescribed(snakeCase(`${name}_${key}`), value);
      continue;
    }
    addPart(families, description, source, labels.next(name, description));
    for (const peer of description.peers?.() ?? []) peers.add(peer);
  }
  for (const [peer, seconds] of roundTripsTo(host.transport, peers))
    families.add(roundTripMetric, labelsOf({ peer }), seconds);
  return families.toString();
}

function addPart(
  families: Families,
  description: MetricsDescription,
  source: MetricsSource,
  own: string,
): void {
  const { prefix, gauges, counters, values = source, more } = description;
  const isShared = own.endsWith(`="${other}"`);
  const add: Parameters<NonNullable<typeof more>>[0] = (metric, value, labels) => {
    // A shared counter would fall when a part leaves it, and Prometheus would take that for a restart.
    if (isShared && metric.type !== "gauge") return;
    families.add(metric, labels ? `${own}${own && ","}${labelsOf(labels)}` : own, value);
  };
  for (const [given, value] of Object.entries(values())) {
    const key = given in gauges || given in counters ? given : snakeCase(given);
    const named = `${key}_total` in counters ? `${key}_total` : key;
    const help = gauges[named] ?? counters[named];
    if (help === undefined) continue;
    if (named in gauges) add({ name: `${prefix}_${named}`, type: "gauge", help }, value);
    else add({ name: `${prefix}_${named.replace(/_total$/, "")}_total`, type: "counter", help }, value);
  }
  more?.(add);
}

/** Gives each part a label of its own, up to a limit. */
class PartLabels {
  readonly #taken: Map<string, Set<string>> = new Map();

  next(part: string, { label }: MetricsDescription): string {
    if (label === undefined) return "";
    const [name, wanted] = label;
    const taken = this.#taken.get(name) ?? new Set();
    this.#taken.set(name, taken);
    if (taken.size >= labelsMax) return labelsOf({ [name]: other });
    // Groups of two protocols may have the same name.
    const value = taken.has(wanted) ? part : wanted;
    taken.add(value);
    return labelsOf({ [name]: value });
  }
}

const sum = (a: number, b: number): number => a + b;

type Value = number | HistogramData;

interface Family {
  readonly metric: Omit<Metric, "type"> & { readonly type: Metric["type"] | "untyped" };
  readonly series: Map<string, Value>;
}

/** Collects the series by metric, because the format allows each metric and each series only once. */
class Families {
  readonly #families: Map<string, Family> = new Map();

  add(metric: Family["metric"], labels: string, value: Value): void {
    let family = this.#families.get(metric.name);
    if (family === undefined) {
      family = { metric, series: new Map() };
      this.#families.set(metric.name, family);
    }
    const earlier = family.series.get(labels);
    const { combine = sum } = metric;
    family.series.set(
      labels,
      typeof earlier === "number" && typeof value === "number" ? combine(earlier, value) : value,
    );
  }

  addUndescribed(name: string, value: number): void {
    const type = name.endsWith("_total") ? "counter" : "untyped";
    if (!this.#families.has(name))
      this.add({ name, type, help: `The value of ${name} in host.metrics().` }, "", value);
  }

  toString(): string {
    const text = new MetricsText();
    for (const { metric, series } of this.#families.values()) {
      const parts = [`coterie_${metric.name}`, series as Series<never>, metric.help] as const;
      text[metric.type](...parts);
    }
    return text.toString();
  }
}
