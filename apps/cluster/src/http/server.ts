import { refusalOf } from "@coterie/node-kit/web-server";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyBaseLogger, FastifyInstance, FastifyRequest } from "fastify";
import { restoringMessage } from "../errors.ts";
import type { Members } from "../node/members.ts";
import type { ReplicatedStore } from "../node/replicated-store.ts";
import { type ApiParts, mountApi } from "./api.ts";
import { backupRoutes } from "./backup.ts";
import { createBareServer, refuseUnknownRoutes } from "./bare.ts";
import { drainOnClose } from "./draining.ts";
import { createMetrics, type Metrics } from "./metrics.ts";
import { traceRequests, traceStore } from "./spans.ts";

/** What the server provides to the page. */
export interface PageContext {
  readonly store: ReplicatedStore;
  readonly cluster: string;
  readonly members: Members | undefined;
  /** Example commands for a terminal. `origin` is the address that the client has used. */
  readonly hints: (origin: string) => string;
  /** The response to a request for an unknown route. */
  readonly unknownRoute: (request: FastifyRequest) => Problem;
}

/** Routes in addition to the API. */
export interface ServerExtension {
  /** Adds the page at `/`, with the routes that it uses. */
  readonly addPage?: (server: FastifyInstance, context: PageContext) => void;
  /** Adds routes for programs. Requests with other methods get a 405 response. */
  readonly addRoutes?: (server: FastifyInstance) => void;
}

export interface ServerOptions extends ApiParts {
  readonly cluster: string;
  readonly logger?: FastifyBaseLogger;
  /** Returns the error that has stopped this node, if any. Such a node must be restarted. */
  readonly failure?: () => Error | undefined;
  /** Default: only the metrics of the process and of this server. */
  readonly metrics?: Metrics;
  readonly extension?: ServerExtension | undefined;
}

const routes =
  "PUT, GET and DELETE /kv/KEY; GET /keys; POST /txn; PUT and DELETE /locks/NAME; GET /members, PUT and DELETE /members/ID; GET /backup, /status, /livez, /readyz and /metrics";

/**
 * The HTTP API of one node. Any node serves any request; the store finds the leader. Every response that is not a success is
 * JSON: `{ error: { code, message, ... } }`.
 */
export function createServer(untraced: ReplicatedStore, options: ServerOptions): FastifyInstance {
  const server = createBareServer(options.logger);
  // The API has no login, so a page of another site must not reach it through the user's browser.
  server.addHook("onRequest", ({ raw }, _reply, done) => {
    const refusal = refusalOf(raw);
    done(refusal && new Problem(403, refusal.code, refusal.message));
  });
  traceRequests(server);
  const store = traceStore(untraced);
  drainOnClose(server);
  const unknownRoute = refuseUnknownRoutes(server, routes);
  const { cluster, members, extension, metrics = createMetrics() } = options;
  extension?.addPage?.(server, {
    store,
    cluster,
    members,
    hints: (origin) => hints(origin, cluster, store),
    unknownRoute,
  });

  const served = methodsByUrl(server);
  server.addHook("onResponse", (request, reply, done) => {
    const route = routeName(request.routeOptions.url ?? "unknown");
    // The page keeps its request to `/live` open, so the duration of this request is not a latency.
    if (route !== "/live") metrics.observe(request.method, route, reply.statusCode, reply.elapsedTime / 1000);
    done();
  });

  mountApi(server, store, options);
  backupRoutes(server, store, cluster);
  extension?.addRoutes?.(server);
  server.get("/status", () => ({ cluster, ...store.status(), keys: store.size() }));
  const checkRunning = (): void => {
    const failure = options.failure?.();
    if (failure) throw new Problem(503, "NODE_FAILED", `This node has stopped: ${failure.message}`);
  };
  server.get("/livez", () => {
    checkRunning();
    return { live: true };
  });
  server.get("/readyz", async () => {
    checkRunning();
    const reason = await unreadiness(store);
    if (reason) throw new Problem(503, ...reason);
    return { ready: true, leader: store.status().leader };
  });
  server.get("/metrics", async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.text(store)),
  );
  refuseOtherMethods(server, served);
  return server;
}

/** Returns the reason why a node cannot serve all requests now, as a code and a message. Undefined if it can. */
async function unreadiness(
  store: ReplicatedStore,
): Promise<readonly [code: string, message: string] | undefined> {
  const { id, leader, isMember, isRestoring, advice } = store.status();
  if (!isMember)
    return ["NO_MEMBER", advice ?? `This node is not a member of the cluster: add it with coterie add ${id}`];
  const noLeader =
    "This node knows no leader yet. If other nodes do, this one is disconnected from them, or was removed.";
  if (leader === undefined) return ["NO_LEADER", advice ?? noLeader];
  const reason = await store.whyNotReady();
  if (reason !== undefined) return ["CATCHING_UP", reason];
  return isRestoring ? ["RESTORING", restoringMessage] : undefined;
}

/** The text that `curl ADDRESS` prints. */
function hints(origin: string, cluster: string, store: ReplicatedStore): string {
  const { id, leader } = store.status();
  const leading =
    leader === undefined ? "no leader is known" : leader === id ? "this node leads" : `${leader} leads`;
  return `Node ${id} of cluster ${cluster}: ${leading}, ${store.size()} keys.

  curl -X PUT -d hello ${origin}/kv/greeting    write a key
  curl ${origin}/kv/greeting                    read it, from any node
  curl ${origin}/keys                           list the keys
  curl ${origin}/status                         show the state of this node

Open this address in a browser to see the cluster.
The routes are: ${routes}.
`;
}

/** The name of a route in metrics and messages. */
function routeName(url: string): string {
  return url.replace("*", ":key");
}

/** Collects the methods of each route that is added after this call. */
function methodsByUrl(server: FastifyInstance): Map<string, Set<string>> {
  const served = new Map<string, Set<string>>();
  server.addHook("onRoute", ({ url, method }) => {
    served.set(url, new Set([...(served.get(url) ?? []), ...[method].flat()]));
  });
  return served;
}

/** Rejects requests to existing routes with another method: 405, with the allowed methods (RFC 9110 §15.5.6). */
function refuseOtherMethods(server: FastifyInstance, served: ReadonlyMap<string, ReadonlySet<string>>): void {
  for (const [url, methods] of [...served]) {
    const allow = [...methods].join(", ");
    server.route({
      url,
      method: server.supportedMethods.filter((method) => !methods.has(method)),
      handler(request, reply) {
        reply.header("allow", allow);
        throw new Problem(
          405,
          "METHOD_NOT_ALLOWED",
          `${request.method} is not allowed for ${routeName(url)}. Use ${allow}.`,
        );
      },
    });
  }
}
