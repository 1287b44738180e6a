import { extname } from "node:path";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import type { CloneSite } from "./clone-site.ts";
import { installedDocument } from "./installed-docs.ts";

const html = "text/html; charset=utf-8";
const text = "text/plain; charset=utf-8";
const types: Readonly<Record<string, string>> = {
  ".html": html,
  ".md": html,
  ".txt": text,
  ".ts": text,
  ".proto": text,
  ".css": "text/css; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
  ".png": "image/png",
};

const installedPolicy = "default-src 'none'; style-src 'self'; img-src 'self'";
/** The site has inline scripts, the playground has workers, and the search uses WebAssembly. */
const sitePolicy = "default-src 'self' 'unsafe-inline' 'wasm-unsafe-eval' data:";

interface PathRoute {
  Params: { "*"?: string };
}

/**
 * `GET /docs/`: the manual and the playground of a clone. Without `site`, a list of the installed packages.
 * `GET /docs/PACKAGE/FILE`: a document of a package, in both cases.
 * `GET /playground/PAGE`: a short address of the playground.
 */
export function docsRoute(server: FastifyInstance, site: CloneSite | undefined): void {
  server.addHook("onClose", async () => await site?.[Symbol.asyncDispose]());

  for (const route of ["/playground", "/playground/*", "/docs/playground", "/docs/playground/"])
    server.get<PathRoute>(route, ({ params }, reply) => {
      if (site === undefined)
        throw new Problem(
          404,
          "PAGE_UNKNOWN",
          "The playground is not installed. Run npm start in a clone of Coterie's repository.",
        );
      return reply.redirect(`/docs/playground/${encodeURI(params["*"] || "raft/")}`);
    });

  server.get("/docs", (_, reply) => reply.redirect("/docs/"));
  server.get<PathRoute>("/docs/*", async ({ params: { "*": path = "" } }, reply) => {
    const file = path.replace(/(^|\/)$/, "$1index.html");
    const inSite = await site?.read(file);
    const body = inSite ?? (await installedDocument(path));
    if (body !== undefined)
      return reply
        .type(types[extname(file)] ?? "application/octet-stream")
        .header("content-security-policy", inSite === undefined ? installedPolicy : sitePolicy)
        .header("x-content-type-options", "nosniff")
        .header("cache-control", "no-cache")
        .send(body);
    if (await site?.read(`${file}/index.html`)) return reply.redirect(`/docs/${encodeURI(path)}/`);
    throw new Problem(404, "PAGE_UNKNOWN", "The documentation has no such page. /docs/ lists the pages.");
  });
}
