import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { isBytes } from "@coterie/host";
import { readBody, readChunks } from "@coterie/service-kit/page-server";
import { localAccess } from "../access.ts";
import type { ConsoleCluster } from "../console-cluster.ts";
import type { ConsoleOptions } from "../options.ts";
import { fromFetch, fromNode } from "../requests.ts";
import type { Handler } from "../serve.ts";
import { Api, type Arrival } from "./api.ts";
import { clusterRoutes } from "./cluster-routes.ts";
import { Problem } from "./problem.ts";
import { bodyBytesMax, demandBody, isStream } from "./request.ts";

/** The bytes of a body, which a middleware of Express may have read already. */
async function nodeBody(request: IncomingMessage & { readonly body?: unknown }): Promise<Uint8Array> {
  if (!request.readableDidRead) return demandBody(await readBody(request, bodyBytesMax));
  if (isBytes(request.body)) return demandBody(await readChunks([request.body], bodyBytesMax));
  throw new Problem(
    400,
    "BODY_PARSED",
    "The server has parsed the body, so its bytes are lost: send it as application/octet-stream, or mount the console before the parser.",
  );
}

/** Adds the HTTP API of the command line to a console. All other requests go to `pages`. */
export function withApi(
  pages: Handler,
  cluster: ConsoleCluster,
  authorize: ConsoleOptions["authorize"],
): Handler {
  const api = new Api(clusterRoutes(cluster));

  const handler = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!URL.canParse(request.url ?? "/", "http://console")) return pages(request, response);
    const own = fromNode(request);
    const disconnected = new AbortController();
    const arrival: Arrival = {
      ...own,
      path: (request.url ?? "/").split("?")[0]!,
      body: () => nodeBody(request),
      signal: disconnected.signal,
      access: () => (authorize ? authorize(request) : localAccess(own)),
    };
    const route = api.routeOf(arrival);
    if (route === undefined) return pages(request, response);
    response.once("close", () => disconnected.abort());
    const { status, headers, body } = await api.answer(route, arrival);
    request.resume();
    response.writeHead(status, headers);
    if (!isStream(body)) response.end(body);
    // After an error, the connection is closed in the middle of the body, and the client notices that.
    else await pipeline(body, response).catch(() => {});
  };

  const fetch = async (request: Request): Promise<Response> => {
    const own = fromFetch(request);
    const arrival: Arrival = {
      ...own,
      path: new URL(request.url).pathname,
      body: async () => demandBody(await readChunks(request.body ?? [], bodyBytesMax)),
      signal: request.signal,
      access: () => (authorize ? authorize(request) : localAccess(own)),
    };
    const route = api.routeOf(arrival);
    if (route === undefined) return pages.fetch(request);
    const { status, headers, body } = await api.answer(route, arrival);
    return new Response(isStream(body) ? ReadableStream.from(body) : body, { status, headers });
  };

  return Object.assign(handler, { fetch });
}
