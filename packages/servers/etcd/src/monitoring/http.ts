import type { IncomingMessage, ServerResponse } from "node:http";
import { refusalOf } from "@coterie/node-kit/web-server";
import { clusterVersion, version } from "../version.ts";
import type { HttpAnswer } from "./health.ts";
import { type MetricsSources, metricsText } from "./metrics.ts";

const notFound: HttpAnswer = { status: 404, type: "text/plain", text: "404 page not found\n" };

/** Serves metrics, health checks and the version. `metricsPaths`: the paths of the metrics. */
export function monitoringHandler(sources: MetricsSources, metricsPaths: readonly string[]) {
  const answer = async (request: IncomingMessage): Promise<HttpAnswer> => {
    const refusal = refusalOf(request);
    if (refusal) return { status: 403, type: "text/plain", text: `${refusal.message}\n` };
    const [path = "", ...query] = (request.url ?? "").split("?");
    if (metricsPaths.includes(path))
      return { status: 200, type: "text/plain; version=0.0.4", text: metricsText(sources) };
    if (path !== "/version")
      return sources.health.answer(path, new URLSearchParams(query.join("?"))) ?? notFound;
    const text = JSON.stringify({
      etcdserver: version,
      etcdcluster: clusterVersion,
      storage: clusterVersion,
    });
    return { status: 200, type: "application/json", text };
  };
  return (request: IncomingMessage, response: ServerResponse): void => {
    void answer(request)
      .catch((error: Error) => ({ status: 500, type: "text/plain", text: `${error.message}\n` }))
      .then(({ status, type, text }) => response.writeHead(status, { "content-type": type }).end(text));
  };
}
