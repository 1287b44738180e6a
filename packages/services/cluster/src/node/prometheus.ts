import { labelsOf, MetricsText } from "@coterie/service-kit/node";
import { counters, gauges } from "./metric-descriptions.ts";

/** Metrics in the text format of Prometheus. The name of a replicated group becomes the label `group`. */
export function prometheusText(metrics: Readonly<Record<string, number>>, groups: readonly string[]): string {
  const families = new Map<string, [labels: string, value: number][]>();
  for (const [metric, value] of Object.entries(metrics)) {
    const group = groups.find((one) => metric.startsWith(`raft_${one}_`));
    const name = group ? metric.replace(`_${group}_`, "_") : metric;
    families.set(name, [...(families.get(name) ?? []), [group ? labelsOf({ group }) : "", value]]);
  }
  const text = new MetricsText();
  for (const [name, series] of families) {
    // The application may run other protocols on the cluster's host, which add metrics of their own.
    const help = counters[name] ?? gauges[name] ?? `The value of ${name} in host.metrics().`;
    text[name in counters ? "counter" : "add"](`coterie_${name}`, series, help);
  }
  return text.toString();
}
