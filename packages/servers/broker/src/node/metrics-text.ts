import { addProcessMetrics, MetricsText } from "@coterie/service-kit/internal/node";
import type { Broker } from "./broker.ts";
import { Server } from "./server.ts";

const descriptions: Readonly<Record<string, string>> = {
  connections: "Number of clients that are connected to this node.",
  queues: "Number of queues.",
  delayed: "Messages that wait for the end of a delay.",
  messages: "Messages that are ready for a consumer.",
  held: "Messages that have been delivered but not yet acknowledged.",
  bytes: "Total size of the queued messages, in bytes.",
  consumers: "Number of consumers in the cluster.",
  published: "Messages that the existing queues have received.",
  delivered: "Deliveries from the existing queues.",
  acknowledged: "Messages of the existing queues that were acknowledged.",
};

export const metricsType = "text/plain; version=0.0.4; charset=utf-8";

/** A node's metrics in the text format of Prometheus. */
export function metricsTextOf(broker: Broker): string {
  const text = new MetricsText();
  for (const [name, value] of Object.entries(broker.metrics()))
    text.add(`coterie_broker_${name}`, value, descriptions[name]);
  addProcessMetrics(text);
  if (broker instanceof Server) broker.addMetrics(text);
  return text.toString();
}
