import { createServer, type Server as HttpServer, type IncomingMessage } from "node:http";
import { refusalOf } from "@coterie/node-kit/web-server";
import { addProcessMetrics, MetricsText } from "@coterie/service-kit/internal/node";
import type { Server } from "../server.ts";
import { commandNames, runCommand } from "./admin-commands.ts";
import { descriptions, monitoredValues } from "./statistics.ts";

type Answer = readonly [status: number, type: string, body: string];

const plainText = "text/plain; charset=utf-8";
const connectionsMax = 256;
/** As in ZooKeeper, these commands change the server even with the method GET. */
const resetPath = /\/(stat_reset|srst|connection_stat_reset|crst)$/;

async function readiness(server: Server): Promise<Answer> {
  const reason = await server.whyNotReady();
  return [reason === undefined ? 200 : 503, plainText, `${reason ?? "ok"}\n`];
}

/** Serves the probes, and the paths for which `route` has an answer. */
function serve(server: Server, route: (path: string) => Answer | undefined): HttpServer {
  const answer = (request: IncomingMessage): Answer | Promise<Answer> => {
    const { method = "", url = "" } = request;
    const path = url.replace(/\/*(\?.*)?$/, "");
    const refusal = refusalOf(request, resetPath.test(path));
    if (refusal) return [403, plainText, `${refusal.message}\n`];
    if (!["GET", "HEAD", "POST"].includes(method)) return [405, plainText, "Use GET.\n"];
    if (path === "/readyz") return readiness(server);
    if (path === "/livez") return [200, plainText, "ok\n"];
    return route(path) ?? [404, plainText, "Not found.\n"];
  };
  const http = createServer({ requestTimeout: 20_000, headersTimeout: 20_000 }, async (request, response) => {
    const [status, type, body] = await answer(request);
    response.writeHead(status, { "content-type": type, "x-content-type-options": "nosniff" }).end(body);
  });
  http.maxConnections = connectionsMax;
  return http;
}

/** ZooKeeper's AdminServer: each command is a path below `prefix`. */
export function adminListener(server: Server, prefix = "/commands"): HttpServer {
  const base = prefix.replace(/\/+$/, "");
  const linkTo = (name: string): string => `<a href="${encodeURI(base)}/${name}">${name}</a>\n<br/>\n`;
  return serve(server, (path) => {
    if (path === base) return [200, "text/html; charset=utf-8", commandNames.map(linkTo).join("")];
    if (!path.startsWith(`${base}/`)) return undefined;
    return [200, "application/json", jsonOf(runCommand(server, path.slice(base.length + 1)))];
  });
}

/** Session ids are numbers of 64 bits, which `JSON.stringify` alone cannot write. */
function jsonOf(value: unknown): string {
  const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };
  return `${JSON.stringify(value, (_, one) => (typeof one === "bigint" ? rawJSON(`${one}`) : one), 2)}\n`;
}

/** The values of `mntr`, under the names of ZooKeeper's provider for Prometheus. */
export function prometheusListener(server: Server): HttpServer {
  return serve(server, (path) => {
    if (path !== "/metrics") return undefined;
    const text = new MetricsText(descriptions);
    for (const [name, value] of Object.entries(monitoredValues(server))) text.add(name, value);
    addProcessMetrics(text);
    server.addMetrics(text);
    return [200, "text/plain; version=0.0.4; charset=utf-8", text.toString()];
  });
}
