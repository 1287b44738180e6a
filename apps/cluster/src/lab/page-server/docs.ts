import { existsSync, readdirSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, extname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { Problem } from "@coterie/console/api";
import type { FastifyInstance } from "fastify";
import { Marked } from "marked";

/** The media types of the packages' documents, and of the files to which they link. */
const types: Readonly<Record<string, string>> = {
  ".md": "text/html; charset=utf-8",
  ".svg": "image/svg+xml",
  ".png": "image/png",
  ".ts": "text/plain; charset=utf-8",
  ".proto": "text/plain; charset=utf-8",
};
const policy = "default-src 'none'; style-src 'self'; img-src 'self'";

const siteTypes: Readonly<Record<string, string>> = {
  ...types,
  ".html": "text/html; charset=utf-8",
  ".txt": "text/plain; charset=utf-8",
  ".css": "text/css",
  ".js": "text/javascript",
};
/** The site has inline scripts, and its search uses WebAssembly. */
const sitePolicy = "default-src 'self' 'unsafe-inline' 'wasm-unsafe-eval' data:";

const folderWith = (module: string): string => dirname(fileURLToPath(import.meta.resolve(module)));

/** The folder with the packages. In an installation from git they have no package.json, and their modules are at the top. */
function packagesFolder(): string {
  try {
    const parent = dirname(folderWith("@coterie/cluster/package.json"));
    return basename(parent) === "services" ? dirname(parent) : parent;
  } catch {
    return dirname(folderWith("@coterie/cluster"));
  }
}

const foldersIn = (parent: string): string[] =>
  readdirSync(parent, { withFileTypes: true })
    .filter((entry) => !entry.isFile())
    .map(({ name }) => join(parent, name));

/** The packages' folders by name. Installed packages are side by side, and a clone has a folder for each group of them. */
function packageFolders(): Map<string, string> {
  const top = foldersIn(packagesFolder());
  const folders = top.some((folder) => basename(folder) === "services") ? top.flatMap(foldersIn) : top;
  return new Map(folders.map((folder) => [basename(folder), folder]));
}

function folderOf(name: string): string | undefined {
  try {
    return folderWith(`@coterie/${name}/package.json`);
  } catch {
    return packageFolders().get(name);
  }
}

const staysInside = (path: string): boolean =>
  path.split(/[\\/]/).every((part) => part !== ".." && part !== "node_modules");

/** The file for `PACKAGE/FILE`, if it exists and may be served. */
function packageFile(path: string): string | undefined {
  const [, name, inside = ""] = /^([a-z-]+)\/(.+)$/.exec(path) ?? [];
  if (name === undefined || !staysInside(path) || types[extname(path)] === undefined) return undefined;
  const folder = folderOf(name);
  return folder && existsSync(join(folder, inside)) ? join(folder, inside) : undefined;
}

function listOfPackages(): string {
  const links = [...packageFolders().keys()]
    .sort()
    .filter((name) => packageFile(`${name}/README.md`))
    .map((name) => `- [@coterie/${name}](${name}/README.md)`);
  return `# Documentation

These are the manuals of the installed packages. For the guides, the API reference and search, run \`npm run docs\` in a clone of
Coterie's repository. If this cluster runs from the same clone, this address then shows the full documentation.

${links.join("\n")}`;
}

/**
 * Points links and pictures at the served files, whose addresses name no group. The links of a published README lead to the
 * repository, and those of a clone lead through the groups' folders.
 */
export function withLocalLinks(path: string, markdown: string): string {
  const links = /https:\/\/[^\s)]+\/(?:blob|raw)\/[0-9a-f]{40}\/([^\s)#"]+)|(?<=\]\()\.\.\/[^\s)#]+/g;
  return markdown.replaceAll(links, (link, published: string | undefined) => {
    const inRepository = published ?? posix.join("packages/group", posix.dirname(path), link);
    const file = /^packages\/[a-z]+\/(.+)/.exec(inRepository)?.[1];
    const isServed = file !== undefined && (packageFile(file) ?? packageFile(posix.join(file, "README.md")));
    return isServed ? posix.relative(posix.dirname(path), file) || "." : link;
  });
}

function pageOf(path: string, markdown: string): string {
  const marked = new Marked({
    renderer: {
      // Links to files that are not served, such as the guides, become plain text.
      link({ href, tokens }) {
        if (/^(https?:|#)/.test(href)) return false;
        const target = posix.join(posix.dirname(path), href.split("#")[0]!);
        if (packageFile(target)) return false;
        const readme = posix.join(target, "README.md");
        const text = this.parser.parseInline(tokens);
        return packageFile(readme) ? `<a href="/docs/${readme}">${text}</a>` : text;
      },
    },
  });
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${path ? `@coterie/${path.split("/")[0]}` : "Coterie"}</title>
<link rel="icon" href="/page/icon.svg">
<link rel="stylesheet" href="/page/style.css">
</head>
<body class="docs">
<p><a href="/">The cluster</a> · <a href="/docs/">Documentation</a></p>
${marked.parse(withLocalLinks(path, markdown), { async: false })}
</body>
</html>
`;
}

/**
 * `GET /docs/`: the documentation site, if `npm run docs` has built it in `site`, or else a list of the installed packages.
 * `GET /docs/PACKAGE/FILE`: a document of an installed package.
 */
export function docsRoute(server: FastifyInstance, site?: string): void {
  async function find(path: string): Promise<[type: string, policy: string, body: Buffer | string]> {
    const inSite = join(
      site ?? join(packagesFolder(), "../apps/docs/dist/site"),
      path.replace(/(^|\/)$/, "$1index.html"),
    );
    const built = staysInside(path) ? await readFile(inSite).catch(() => undefined) : undefined;
    if (built) return [siteTypes[extname(inSite)] ?? "application/octet-stream", sitePolicy, built];
    if (path === "") return [types[".md"]!, policy, pageOf(path, listOfPackages())];
    const file = packageFile(path);
    const body = file && (await readFile(file).catch(() => undefined));
    if (!body)
      throw new Problem(
        404,
        "PAGE_UNKNOWN",
        "The installed documentation has no such page. /docs/ lists the pages.",
      );
    return [types[extname(path)]!, policy, path.endsWith(".md") ? pageOf(path, body.toString()) : body];
  }

  server.get("/docs", (_, reply) => reply.redirect("/docs/"));
  server.get<{ Params: { "*": string } }>("/docs/*", async ({ params }, reply) => {
    const [type, policy, body] = await find(params["*"]);
    return reply
      .type(type)
      .header("content-security-policy", policy)
      .header("x-content-type-options", "nosniff")
      .send(body);
  });
}
