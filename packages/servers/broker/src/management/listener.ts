import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { BusyError, StoppedError, TimeoutError } from "@coterie/node-kit";
import { chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import { decodeQuery } from "@coterie/service-kit/internal/http-api";
import { listenOn } from "@coterie/service-kit/internal/node";
import { BrokerOptionError, BrokerRefusedError } from "../errors.ts";
import type { Broker } from "../node/broker.ts";
import { secureOptions } from "../node/connections/tls.ts";
import { metricsTextOf, metricsType } from "../node/metrics-text.ts";
import { Server } from "../node/server.ts";
import { mqttSettingsOf } from "../options.ts";
import { authenticate, checkSite, readFields } from "./guards.ts";
import { HttpError, notFound } from "./http-error.ts";
import { Rates } from "./rates.ts";
import { type Listener, ok, type Reply, type Request } from "./route.ts";
import { authorize, matchRoute } from "./router.ts";
import { readiness } from "./routes/health.ts";

/** Options of `serveManagement`. */
export interface ManagementOptions {
  /** The port of the API; 0 picks a free port. Default: 15672, or 15671 if the broker has `tls`. */
  readonly port?: number;
  /** The address to listen on. Default: `127.0.0.1`. */
  readonly address?: string;
  /** Called for each part of imported definitions that the broker does not support. Default: none. */
  readonly onWarning?: (text: string) => void;
}

/** RabbitMQ's HTTP API on one node. */
export interface Management extends AsyncDisposable {
  /** Such as `http://127.0.0.1:15672/api/`. */
  readonly url: string;
}

const connectionsMax = 1_000;
const timeouts = { headersTimeout: 10_000, requestTimeout: 60_000, connectionsCheckingInterval: 5_000 };
/** Longer than a client's polling interval, so that the client is not sending while the server closes the connection. */
const keepAliveMs = 65_000;
const bodyBytesMax = 131_072;
/** The limit for definitions and for messages. RabbitMQ has about the same. */
const longBodyBytesMax = 25_165_824;

const headers = {
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
  "content-security-policy": "default-src 'none'; frame-ancestors 'none'",
};

/**
 * Serves RabbitMQ's HTTP API for a broker node, over HTTPS if the broker has `tls`. Dispose of it before the broker. Throws
 * `BrokerOptionError`, and errors of the system.
 */
export async function serveManagement(broker: Broker, options: ManagementOptions = {}): Promise<Management> {
  if (!(broker instanceof Server))
    throw new BrokerOptionError("serveManagement needs a broker from createBroker.");
  const { tls } = broker.settings;
  const table: OptionTable<ManagementOptions> = {
    port: { default: tls === null ? 15_672 : 15_671, min: 0, max: 65_535, whole: true },
    address: { default: "127.0.0.1" },
    onWarning: { default: () => {}, is: [(value) => typeof value === "function", "be a function"] },
  };
  const { port, address, onWarning } = chooseOptions("serveManagement", options, table, BrokerOptionError);
  const http =
    tls === null
      ? createServer(timeouts)
      : broker.certificates.secure(tls, { ...timeouts, ...secureOptions(tls) }, (all) =>
          createSecureServer(all),
        );
  http.maxConnections = connectionsMax;
  http.keepAliveTimeout = keepAliveMs;
  http.setTimeout(2 * keepAliveMs);
  const at = await listenOn(http, port, address);
  const rates = new Rates(broker.clock, broker.machine);
  const shared = { server: broker, rates, listeners: listenersOf(broker, at), warn: onWarning };
  http.on("request", (request, response) => void respond(shared, request, response));
  return {
    url: `${tls === null ? "http" : "https"}://${at}/api/`,
    async [Symbol.asyncDispose]() {
      rates[Symbol.dispose]();
      const closed = new Promise((resolve) => http.close(resolve));
      http.closeAllConnections();
      await closed;
    },
  };
}

function listenersOf(server: Server, managementAddress: string): readonly Listener[] {
  const { mqttAddress, settings } = server;
  const isSecure = settings.tls !== null;
  const listeners = [
    { protocol: isSecure ? "amqp/ssl" : "amqp", address: server.address, isSecure },
    { protocol: isSecure ? "https" : "http", address: managementAddress, isSecure },
  ];
  if (mqttAddress === undefined) return listeners;
  const hasTls = mqttSettingsOf(settings)!.tls !== null;
  return [...listeners, { protocol: hasTls ? "mqtt/ssl" : "mqtt", address: mqttAddress, isSecure: hasTls }];
}

type Shared = Pick<Request, "server" | "rates" | "listeners" | "warn">;

async function respond(shared: Shared, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const gone = new AbortController();
  response.once("close", () => gone.abort());
  const write = ({ status, json, text = JSON.stringify(json) ?? "", headers: own }: Reply): void => {
    const type = text === "" ? {} : { "content-type": "application/json" };
    const length = status === 204 ? {} : { "content-length": Buffer.byteLength(text) };
    response.writeHead(status, { ...headers, ...type, ...length, ...own }).end(text);
  };
  try {
    write(await replyTo(shared, request, gone.signal));
  } catch (error) {
    write(errorReply(error as Error));
  }
}

async function replyTo(shared: Shared, request: IncomingMessage, signal: AbortSignal): Promise<Reply> {
  const { server } = shared;
  const { method = "GET", url = "" } = request;
  const [, path = "", search = ""] = /^([^?]*)\??(.*)$/s.exec(url) ?? [];
  checkSite(request);
  if (path === "/livez") return ok({ status: "ok" });
  if (path === "/readyz") return readiness(server);
  if (path === "/metrics") {
    authorize(
      { server, login: await authenticate(server, request) },
      { role: "monitoring", params: {} as Request["params"] },
    );
    return { status: 200, text: metricsTextOf(server), headers: { "content-type": metricsType } };
  }
  // Clients that join a base address and a path often repeat the slash.
  const [, below] = /^\/+api\/+(.*)$/s.exec(path) ?? notFound();
  const login = await authenticate(server, request);
  const match = matchRoute(method, below!);
  authorize({ server, login }, match);
  const isLong = method === "POST" && /^definitions|^exchanges/.test(below!);
  const body = await readFields(request, isLong ? longBodyBytesMax : bodyBytesMax);
  const about = {
    params: match.params,
    query: new URLSearchParams(decodeQuery(search, ["columns"])),
    headers: request.headers,
  };
  return match.handle({ ...shared, ...about, login, body, wait: { signal } });
}

function errorReply(error: Error): Reply {
  const { status, error: kind, message: reason } = httpErrorOf(error);
  const challenge =
    kind === "not_authorized" ? { "www-authenticate": 'Basic realm="RabbitMQ Management"' } : {};
  return { status, json: { error: kind, reason }, headers: challenge };
}

function httpErrorOf(error: Error): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof OptionError) return new HttpError(400, "bad_request", error.message);
  if (error instanceof BrokerRefusedError) {
    const text = error.message.replace(/^[A-Z_]+ - /, "");
    if (error.reason === "not-found") return new HttpError(404, "not_found", text);
    if (error.reason === "access-refused") return new HttpError(401, "not_authorised", text);
    return new HttpError(400, "bad_request", text);
  }
  const isPassing = [TimeoutError, StoppedError, BusyError].some((kind) => error instanceof kind);
  return new HttpError(
    isPassing ? 503 : 500,
    isPassing ? "service_unavailable" : "internal_error",
    error.message,
  );
}
