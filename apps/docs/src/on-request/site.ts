// The site without a build: each file is made when a browser first asks for it. Paths are only looked up in lists of known files.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { playgroundFiles } from "@coterie/playground/build";
import { cachedHashOf, siteHash } from "../build.ts";
import { slugOf } from "../pages.ts";
import { read, repository, workFolder } from "../repository.ts";

/** Resolves with the file at a path of the site, or with undefined if there is none. */
type ReadFile = (path: string) => Promise<Buffer | string | undefined>;

const base = "/docs/";

/** The files that `npm run docs` has built, with search and the API reference. Empty if the sources have changed since. */
function builtFiles(folder: string): ReadonlySet<string> {
  const hash = cachedHashOf(folder);
  if (hash === undefined || hash !== siteHash({ base, repository })) return new Set();
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  return new Set(files.map((one) => relative(folder, join(one.parentPath, one.name)).replaceAll("\\", "/")));
}

export function siteOnRequest(builtFolder: string = join(workFolder, "site")): ReadFile {
  const playground = playgroundFiles("/");
  const made = new Map<string, Buffer | string>();
  let built: ReadonlySet<string> | undefined;
  let manual: ReadFile | undefined;

  const make: ReadFile = async (path) => {
    if (path === "favicon.svg") return read("apps/docs/site/icon.svg");
    if (path.startsWith("playground/")) return await playground.get(path.slice("playground/".length))?.();
    built ??= builtFiles(builtFolder);
    if (built.has(path) && existsSync(join(builtFolder, path))) return readFileSync(join(builtFolder, path));
    // The highlighter takes a while to load, and the playground does not need it.
    const { manualOnRequest } = await import("./manual.ts");
    manual ??= manualOnRequest(base);
    return await manual(path);
  };

  return async (asked) => {
    // The demo links to `raft/README.md`, because that address also works in an installation.
    const path = asked.endsWith(".md") ? `${slugOf(`packages/${asked}`)}/index.html` : asked;
    const body = made.get(path) ?? (await make(path));
    if (body !== undefined) made.set(path, body);
    return body;
  };
}
