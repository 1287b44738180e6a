import { createHash, timingSafeEqual } from "node:crypto";
import { statSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { AccessDeniedError, type ClusterHandle, type Logger, openCluster } from "@coterie/cluster";
import { type Access, createConsole } from "@coterie/console";
import { allowingForLinks, errorText, systemClock } from "@coterie/node-kit";
import { declineUpgrade, isLocalRequest, isLoopback } from "@coterie/node-kit/web-server";
import { plainValue } from "@coterie/options";
import {
  addProcessMetrics,
  fromLoopbackPort,
  isOwnViewRoute,
  ListenerCertificates,
  listenOn,
  MetricsText,
  type OwnView,
  onOwnView,
  processMetrics,
  readTlsFiles,
  surviveReloadSignal,
} from "@coterie/service-kit/internal/node";
import { gatewayPath } from "../../client/http.ts";
import { parseEndpoint } from "../../endpoint.ts";
import { SettingsError } from "../../errors.ts";
import { aborted, note, onOutputFailure, say } from "../../terminal.ts";
import { drainingClose } from "./listener-drain.ts";

/** Also from `COTERIE_HTTP`, `COTERIE_VOTERS`, `COTERIE_TLS_CERT`, `COTERIE_TLS_KEY` and `COTERIE_LOG_FORMAT`. */
export interface ServeFlags {
  readonly http: string;
  readonly voters?: number;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly logFormat?: "text" | "json";
  readonly restore?: string;
  readonly restoreAt?: string;
  readonly restoreBranch?: string;
  readonly restorePaused?: boolean;
}

type Route = (request: IncomingMessage, response: ServerResponse) => unknown;

/** Longer than the idle limit of common load balancers, so that they never send a request on a connection that is closing. */
const keepAliveTimeout = 65_000;
const readyMs = 1_000;
/** The file descriptors that connections leave for the node's files and links. */
const ownDescriptors = { min: 100, share: 0.1 };
const warnAgainMs = 60_000;

const answer = (response: ServerResponse, status: number, text: string): void =>
  void response.writeHead(status, { "content-type": "text/plain; charset=utf-8" }).end(text);

/** Runs a node of `openCluster` that only serves clients, until SIGINT or SIGTERM. Throws the failure that stops the node. */
export async function serve(flags: ServeFlags, version: string): Promise<void> {
  const stopping = new AbortController();
  const { signal } = stopping;
  // npm and a terminal may both send the same Ctrl-C, so a second signal changes nothing.
  for (const name of ["SIGINT", "SIGTERM"] as const) process.on(name, () => stopping.abort());
  surviveReloadSignal();
  onOutputFailure("go on");
  setRestoreVariables(flags);
  const { host, port } = parseEndpoint("http", flags.http);
  const logger = flags.logFormat === "json" ? jsonLogger() : undefined;
  let cluster: ClusterHandle | undefined;
  let route: Route = whileStarting;
  const tell = (level: "info" | "warn", text: string): void =>
    void (logger ? logger[level]({ node: cluster?.host.id }, text) : note(text));
  const certificates = new ListenerCertificates({
    clock: systemClock({ keepAlive: false }),
    warn: (text) => tell("warn", text),
  });
  const marked = (request: IncomingMessage): IncomingMessage =>
    isLoopback(host) ? Object.assign(request, { [fromLoopbackPort]: true }) : request;
  const server = (await serverOf(flags, certificates))
    .on("request", (request, response) =>
      pathOf(request) === "/livez" ? answer(response, 200, "ok\n") : route(marked(request), response),
    )
    .on("upgrade", (request, socket, head) => {
      if (!cluster?.upgrade(marked(request), socket, head)) declineUpgrade(request, socket, head);
    });
  const close = drainingClose(server);
  limitConnections(server, (text) => tell("warn", text));
  // The probes must answer while the node waits for the other founders.
  const address = await listenOn(server, port, host).catch((error: unknown) => {
    throw new SettingsError(
      `Cannot serve on ${flags.http}: ${errorText(error)}. Stop the program that listens there, or change --http (COTERIE_HTTP).`,
    );
  });
  const url = `${flags.tlsCert ? "https" : "http"}://${address}`;
  try {
    const voters = flags.voters === undefined ? {} : { voters: flags.voters };
    const early = {
      [onOwnView](view: OwnView<ClusterHandle>): void {
        const all = routesOf(view);
        route = (request, response) =>
          (cluster || showsOwnView(request) ? all : whileStarting)(request, response);
      },
    };
    // Nodes and clients often share one file of variables, so COTERIE_URL may be set.
    cluster = await openCluster({ ...voters, ...early, url: [], exclusive: true, version, signal, logger });
    cluster.host.measure("listener", () => certificates.metrics());
    tell("info", `${cluster.host.id} serves clients at ${url}, and the console at ${url}/console`);
    if (!isLoopback(host) && !flags.tlsCert)
      tell(
        "warn",
        "tokens and data travel unencrypted: keep this port in a private network, or set --tls-cert and --tls-key",
      );
    await aborted(AbortSignal.any([signal, cluster.host.failed]));
    cluster.host.failed.throwIfAborted();
  } catch (error) {
    if (error !== signal.reason) throw error;
  } finally {
    certificates[Symbol.dispose]();
    await close(() => cluster?.close());
  }
}

/** A node that cannot open a file stops. A client that leaks connections must not cause that. */
function limitConnections(server: Server, warn: (text: string) => void): void {
  const { process_max_fds: max } = processMetrics();
  if (max === undefined) return;
  const own = Math.max(ownDescriptors.min, ownDescriptors.share * max);
  server.maxConnections = Math.floor(Math.max(max - own, max / 4));
  let warnedAt = Number.NEGATIVE_INFINITY;
  server.on("drop", () => {
    if (performance.now() < warnedAt + warnAgainMs) return;
    warnedAt = performance.now();
    warn(
      `the node has ${server.maxConnections} connections, and refuses further connections: look for a client that leaks them, or raise the limit for open files (ulimit -n)`,
    );
  });
}

/** Prints one object for each message, with the fields of pino. */
function jsonLogger(): Logger {
  const at =
    (level: string) =>
    (fields: object, msg: string): void =>
      say(JSON.stringify({ level, time: Date.now(), ...fields, msg }));
  return { info: at("info"), warn: at("warn"), error: at("error") };
}

/** The node reads these settings from its variables, and combines them with others such as the key. */
function setRestoreVariables({ restore, restoreAt, restoreBranch, restorePaused }: ServeFlags): void {
  const values = { "": restore, _AT: restoreAt, _BRANCH: restoreBranch, _PAUSED: restorePaused };
  for (const [suffix, value] of Object.entries(values)) {
    if (value === undefined) continue;
    process.env[`COTERIE_RESTORE${suffix}`] = String(value);
    if (!process.env.COTERIE_RESTORE) throw new SettingsError("Name the backup with --restore.");
    if (suffix !== "" && statSync(process.env.COTERIE_RESTORE, { throwIfNoEntry: false })?.isFile())
      throw new SettingsError(
        "--restore-at, --restore-branch and --restore-paused need a continuous backup, not a file.",
      );
  }
}

const whileStarting: Route = (request, response) => {
  const message = "The node is waiting for its cluster.";
  if (!pathOf(request).startsWith(`${gatewayPath}/`)) return answer(response, 503, `${message}\n`);
  response
    .writeHead(503, { "content-type": "application/json", "retry-after": "1" })
    .end(JSON.stringify({ error: { code: "STORE_UNAVAILABLE", message, mayHaveHappened: false } }));
};

const mayLackToken = (request: IncomingMessage): boolean =>
  fromLoopbackPort in request && isLocalRequest(request);

/** The check of the cluster's tokens may wait for a majority. So Prometheus has its own token, which also works on a new node. */
async function mayReadMetrics(request: IncomingMessage, view: OwnView<ClusterHandle>): Promise<boolean> {
  const wanted = plainValue(process.env.COTERIE_METRICS_TOKEN ?? "");
  const hashOf = (text: string): Buffer => createHash("sha256").update(text).digest();
  const token = tokenOf(request);
  if (wanted !== "") return timingSafeEqual(hashOf(wanted), hashOf(token ?? ""));
  if (token === undefined && !mayLackToken(request)) return false;
  const { scopes } = await view.checkReader(token).catch(() => ({ scopes: [] }));
  return scopes.some((scope) => /^(all|cluster:(read|write))$/.test(scope));
}

const pathOf = ({ url = "" }: IncomingMessage): string => url.split("?", 1)[0]!;

/** Whether a request reads only the node's own state, for which it needs no majority. */
function showsOwnView(request: IncomingMessage): boolean {
  const { method, url = "" } = request;
  const path = pathOf(request);
  if (path.startsWith(gatewayPath)) return isOwnViewRoute(method, path.slice(gatewayPath.length));
  if (path === "/" || path === "/metrics") return true;
  const isHarmless = ([name, value]: [string, string]): boolean =>
    name === "panel"
      ? ["", "Members", "Groups"].includes(value)
      : ["asset", "v", "help", "after"].includes(name);
  return (
    method === "GET" &&
    /^\/console\/?$/.test(path) &&
    [...new URLSearchParams(url.slice(path.length))].every(isHarmless)
  );
}

async function serverOf(
  { tlsCert, tlsKey }: ServeFlags,
  certificates: ListenerCertificates,
): Promise<Server> {
  if (tlsCert === undefined && tlsKey === undefined) return createServer({ keepAliveTimeout });
  if (tlsCert === undefined || tlsKey === undefined)
    throw new SettingsError("--tls-cert and --tls-key go together: set both.");
  try {
    const tls = await readTlsFiles({ cert: tlsCert, key: tlsKey }, { cert: "--tls-cert", key: "--tls-key" });
    return certificates.secure(tls, {}, (pems) => createSecureServer({ keepAliveTimeout, ...pems }));
  } catch (error) {
    throw new SettingsError(
      `--tls-cert and --tls-key must be PEM files that belong together: ${errorText(error)}`,
    );
  }
}

/** The command line sends a token as such. A browser asks for a name and a password, and the password is the token. */
function tokenOf({ headers }: IncomingMessage): string | undefined {
  const [, scheme = "", text] = /^(Basic|Bearer) +(\S+)$/i.exec(headers.authorization ?? "") ?? [];
  if (scheme.toLowerCase() !== "basic") return text;
  const login = Buffer.from(text!, "base64").toString();
  return login.slice(login.indexOf(":") + 1);
}

function routesOf(view: OwnView<ClusterHandle>): Route {
  const { cluster, checkReader } = view;
  const authorize = async (request: IncomingMessage): Promise<Access> => {
    const token = tokenOf(request);
    if (token === undefined && !mayLackToken(request)) return undefined;
    const { name, scopes, isConfirmed } = await checkReader(token);
    if (!isConfirmed && !showsOwnView(request)) throw new Error("It cannot reach a majority of the voters.");
    return scopes.includes("all") ? { user: name, may: isConfirmed ? "write" : "read" } : undefined;
  };
  const rights = new WeakMap<object, Access>();
  const pages = createConsole(cluster, { authorize: (request) => rights.get(request) });
  const showConsole: Route = async (request, response) => {
    try {
      rights.set(request, await authorize(request));
    } catch (error) {
      // Only a 401 lets a browser ask for another token.
      const mayRetry = showsOwnView(request) && /^Basic /i.test(request.headers.authorization ?? "");
      if (!(error instanceof AccessDeniedError || mayRetry))
        return answer(
          response,
          503,
          `The node cannot check tokens, so only the pages Overview, Members and Groups work, with a token that it knows. ${errorText(error)}\n`,
        );
    }
    if (rights.get(request)) return pages(request, response);
    response.setHeader("www-authenticate", 'Basic realm="Coterie"');
    answer(response, 401, "Log in with any name, and with a token that has the scope all as the password.\n");
  };
  const showMetrics: Route = async (request, response) => {
    if (!(await mayReadMetrics(request, view)))
      return answer(
        response.setHeader("www-authenticate", "Bearer"),
        401,
        "Set COTERIE_METRICS_TOKEN on this node, and send it as Authorization: Bearer TOKEN.\n",
      );
    const ofProcess = new MetricsText();
    addProcessMetrics(ofProcess);
    answer(response, 200, `${cluster.prometheus()}${ofProcess}`);
  };
  // The first check also exchanges the documents.
  const readyLimitMs = (): number =>
    allowingForLinks(
      cluster.host.transport,
      cluster.membership.alive().map(({ id }) => id),
      readyMs,
      10,
    );
  return (request, response) => {
    if (cluster.handle(request, response)) return;
    if (/^\/console(\/|$)/.test(pathOf(request))) return showConsole(request, response);
    switch (pathOf(request)) {
      case "/readyz":
        return cluster.ready({ timeoutMs: readyLimitMs() }).then(
          () => answer(response, 200, "ok\n"),
          (error: unknown) => answer(response, 503, `${errorText(error)}\n`),
        );
      case "/metrics":
        return showMetrics(request, response);
      case "/":
        return response.writeHead(302, { location: "console" }).end();
      default:
        return answer(
          response,
          404,
          "This node serves /coterie/v1/, /console, /livez, /readyz and /metrics.\n",
        );
    }
  };
}
