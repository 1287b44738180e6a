import { counters, gauges } from "./metric-descriptions.ts";

/** Metrics in the text format of Prometheus. The name of a replicated group becomes the label `group`. */
export function prometheusText(metrics: Readonly<Record<string, number>>, groups: readonly string[]): string {
  const families = new Map<string, string[]>();
  for (const [metric, value] of Object.entries(metrics)) {
    const group = groups.find((one) => metric.startsWith(`raft_${one}_`));
    const name = group ? metric.replace(`_${group}_`, "_") : metric;
    const lines = families.get(name) ?? headerOf(name);
    const number = Number.isFinite(value) || Number.isNaN(value) ? value : `${value > 0 ? "+" : "-"}Inf`;
    lines.push(`coterie_${name}${group ? `{group="${group}"}` : ""} ${number}`);
    families.set(name, lines);
  }
  return `${[...families.values()].flat().join("\n")}\n`;
}

/** The lines `# HELP` and `# TYPE` of a metric. */
function headerOf(metric: string): string[] {
  // The application may run other protocols on the cluster's host, which add metrics of their own.
  const help = counters[metric] ?? gauges[metric] ?? `The value of ${metric} in host.metrics().`;
  const type = metric in counters || metric.endsWith("_total") ? "counter" : "gauge";
  return [`# HELP coterie_${metric} ${help}`, `# TYPE coterie_${metric} ${type}`];
}
