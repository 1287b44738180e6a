import type { IncomingMessage, ServerResponse } from "node:http";
import { readChunks } from "@coterie/node-kit/web-server";
import {
  bodyBytesMax,
  demandBody,
  demandPlainBody,
  isStream,
  nodeBody,
  sendAnswer,
} from "@coterie/service-kit/internal/http-api";
import type { ConsoleCluster } from "../console-cluster.ts";
import { fromFetch, fromNode } from "../http/requests.ts";
import type { Handler } from "../http/serve.ts";
import type { ConsoleOptions } from "../options.ts";
import { Api, type Arrival } from "./api.ts";
import { clusterRoutes } from "./cluster-routes.ts";

/** Adds the HTTP API of the command line to a console. All other requests go to `pages`. */
export function withApi(
  pages: Handler,
  cluster: ConsoleCluster,
  authorize: ConsoleOptions["authorize"],
): Handler {
  const api = new Api(clusterRoutes(cluster));

  const handler = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!URL.canParse(request.url ?? "/", "http://console")) return pages(request, response);
    const disconnected = new AbortController();
    const arrival: Arrival = {
      ...fromNode(request),
      path: (request.url ?? "/").split("?")[0]!,
      url: request.url,
      body: () => nodeBody(request),
      signal: disconnected.signal,
      access: () => authorize(request),
    };
    const route = api.routeOf(arrival);
    if (route === undefined) return pages(request, response);
    response.once("close", () => disconnected.abort());
    await sendAnswer(request, response, await api.answer(route, arrival));
  };

  const fetch = async (request: Request): Promise<Response> => {
    const own = fromFetch(request);
    const arrival: Arrival = {
      ...own,
      path: new URL(request.url).pathname,
      url: request.url,
      async body() {
        demandPlainBody(own.header);
        return demandBody(await readChunks(request.body ?? [], bodyBytesMax));
      },
      signal: request.signal,
      access: () => authorize(request),
    };
    const route = api.routeOf(arrival);
    if (route === undefined) return pages.fetch(request);
    const { status, headers, body } = await api.answer(route, arrival);
    return new Response(isStream(body) ? ReadableStream.from(body) : body, { status, headers });
  };

  return Object.assign(handler, { fetch });
}
