import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import type { PageContext } from "../../http/server.ts";
import { loadPage } from "./assets.ts";
import { CloneSite, isClone } from "./clone-site.ts";
import { docsRoute } from "./docs.ts";
import { modulesRoute } from "./modules.ts";

export interface PageOptions extends Pick<PageContext, "hints"> {
  /** A node answers programs with this error. Without it, they get the page, as a link checker expects. */
  readonly unknownRoute?: PageContext["unknownRoute"];
  /** The address to which browsers are redirected, if the page is served elsewhere. */
  readonly elsewhere?: (() => string | undefined) | undefined;
}

/** HTTP clients that people use in a terminal. */
const terminal = /^(?:curl|wget|httpie|xh)\b/i;

/** Adds `GET /`, which shows the page in a browser and example commands in a terminal, and routes for the page's files. */
export function pageRoutes(
  server: FastifyInstance,
  { hints, unknownRoute, elsewhere = () => undefined }: PageOptions,
): void {
  server.get("/", async (request, reply) => {
    const { accept = "", "user-agent": program = "" } = request.headers;
    reply.header("vary", "accept, user-agent");
    if (!/\btext\/html\b/.test(accept)) {
      if (terminal.test(program) && accept === "*/*")
        return reply.type("text/plain; charset=utf-8").send(hints(`${request.protocol}://${request.host}`));
      if (unknownRoute) throw unknownRoute(request);
    }
    const url = elsewhere();
    if (url !== undefined) return reply.header("cache-control", "no-store").redirect(url, 307);
    const { html, policy } = await loadPage();
    return reply
      .type(html.type)
      .header("content-security-policy", policy)
      .header("x-content-type-options", "nosniff")
      .header("referrer-policy", "no-referrer")
      .header("cache-control", "no-cache")
      .send(html.body);
  });

  docsRoute(server, isClone ? new CloneSite() : undefined);
  modulesRoute(server);
  server.get<{ Params: { "*": string } }>("/page/*", async ({ params }, reply) => {
    const file = (await loadPage()).files.get(params["*"]);
    if (file === undefined) throw new Problem(404, "FILE_UNKNOWN", "The page has no such file.");
    return reply
      .type(file.type)
      .header("x-content-type-options", "nosniff")
      .header("cache-control", "no-cache")
      .send(file.body);
  });
}
