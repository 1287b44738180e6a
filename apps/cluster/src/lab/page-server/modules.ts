import { readFile } from "node:fs/promises";
// A named import would fail under Bun, which has no `stripTypeScriptTypes`. Only the sources need that function.
import * as module from "node:module";
import { dirname, extname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";

/** The packages of this project that the page uses. Their files are served without a build. */
const packages: readonly string[] = [
  "@coterie/clocks",
  "@coterie/crdt",
  "@coterie/crdt-codemirror",
  "@coterie/hashing",
  "@coterie/options",
  "@coterie/ports",
];

const short = (name: string): string => name.replace("@coterie/", "");

/** The file of a package's main module. */
const entryOf = (name: string): string => fileURLToPath(import.meta.resolve(name));

/** The addresses of these packages, for the page's import map. */
export const packageUrls: Readonly<Record<string, string>> = Object.fromEntries(
  packages.map((name) => {
    const entry = entryOf(name);
    return [name, `/modules/${short(name)}/${entry.slice(dirname(entry).length + 1)}`];
  }),
);

/** Reads `PACKAGE/FILE` from the folder that `folderOf` returns. Undefined if there is no such folder or file. */
async function readPackageFile(
  path: string,
  folderOf: (name: string) => string | undefined,
): Promise<string | undefined> {
  const [, name = "", inside = ""] = /^([a-z-]+)\/(.+)$/.exec(path) ?? [];
  try {
    const folder = folderOf(name);
    if (folder === undefined || relative(folder, join(folder, inside)).startsWith("..")) return undefined;
    return await readFile(join(folder, inside), "utf8");
  } catch {
    return undefined;
  }
}

/** The folder of the sources, or compiled modules, of a package. */
function modulesOf(named: string): string | undefined {
  const name = packages.find((one) => short(one) === named);
  return name && dirname(entryOf(name));
}

/** `GET /modules/PACKAGE/FILE`: a module of a package, without its types. */
export function modulesRoute(server: FastifyInstance): void {
  server.get<{ Params: { "*": string } }>("/modules/*", async ({ params }, reply) => {
    const extension = extname(params["*"]);
    const text = /^\.[jt]s$/.test(extension) ? await readPackageFile(params["*"], modulesOf) : undefined;
    if (text === undefined) throw new Problem(404, "FILE_UNKNOWN", "The page has no such file.");
    return reply
      .type("text/javascript; charset=utf-8")
      .header("x-content-type-options", "nosniff")
      .header("cache-control", "no-cache")
      .send(extension === ".ts" ? module.stripTypeScriptTypes(text) : text);
  });
}
