import { dirname, extname } from "node:path";
import { fileURLToPath } from "node:url";
import { Problem } from "@coterie/console/api";
import type { FastifyInstance } from "fastify";
import { marked } from "marked";
import { readPackageFile } from "./modules.ts";

/** The media types of the documentation's files, and of the files to which it links. */
const types: Readonly<Record<string, string>> = {
  ".md": "text/html; charset=utf-8",
  ".svg": "image/svg+xml",
  ".ts": "text/plain; charset=utf-8",
  ".proto": "text/plain; charset=utf-8",
};

const folderOf = (name: string): string =>
  dirname(fileURLToPath(import.meta.resolve(`@coterie/${name}/package.json`)));

function pageOf(path: string, markdown: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>@coterie/${path.split("/")[0]}</title>
<link rel="icon" href="/page/icon.svg">
<link rel="stylesheet" href="/page/style.css">
</head>
<body class="docs">
<p><a href="/">The cluster</a></p>
${marked.parse(markdown, { async: false })}
</body>
</html>
`;
}

/** `GET /docs/PACKAGE/FILE`: the documentation of the installed packages, to which the page links. */
export function docsRoute(server: FastifyInstance): void {
  server.get<{ Params: { "*": string } }>("/docs/*", async ({ params }, reply) => {
    const path = params["*"];
    const type = path.includes("node_modules") ? undefined : types[extname(path)];
    const text = type && (await readPackageFile(path, folderOf));
    if (type === undefined || text === undefined)
      throw new Problem(404, "PAGE_UNKNOWN", "The installed documentation has no such page.");
    return reply
      .type(type)
      .header("content-security-policy", "default-src 'none'; style-src 'self'; img-src 'self'")
      .header("x-content-type-options", "nosniff")
      .send(type.startsWith("text/html") ? pageOf(path, text) : text);
  });
}
