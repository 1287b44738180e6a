import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
// A named import would fail under Bun, which has no `stripTypeScriptTypes`. Only the sources need that function.
import * as module from "node:module";
import { basename, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { isClone } from "./clone-site.ts";
import { introduction } from "./introduction.ts";
import { fileOf, libraries } from "./libraries.ts";
import { packageUrls } from "./modules.ts";

/** A file for the browser. */
export interface Asset {
  readonly type: string;
  readonly body: string;
}

export interface Page {
  readonly html: Asset;
  /** The content security policy, which only allows files from this server. */
  readonly policy: string;
  /** The files that the page loads, by name. */
  readonly files: ReadonlyMap<string, Asset>;
}

const folder = join(import.meta.dirname, "../page");
/** `.ts` in the repository, where the page's modules are served without their types; `.js` in the published package. */
const moduleExtension = extname(import.meta.filename);
const script = "text/javascript; charset=utf-8";
const types: Readonly<Record<string, string>> = {
  ".ts": script,
  ".js": script,
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
};

const styles: readonly string[] = [fileURLToPath(import.meta.resolve("uplot/dist/uPlot.min.css"))];

async function read(path: string): Promise<Asset> {
  const text = await readFile(path, "utf8");
  const extension = extname(path);
  return { type: types[extension]!, body: extension === ".ts" ? module.stripTypeScriptTypes(text) : text };
}

async function load(): Promise<Page> {
  const own = (await readdir(folder, { recursive: true })).filter(
    (name) => extname(name) in types && !name.endsWith(".d.ts"),
  );
  const paths = [
    ...own.map((name) => [name.replaceAll("\\", "/"), join(folder, name)] as const),
    ...styles.map((path) => [basename(path), path] as const),
    ...Object.entries(libraries).map(([name, path]) => [fileOf(name), path] as const),
  ];
  const files = new Map(
    await Promise.all(paths.map(async ([name, path]) => [name, await read(path)] as const)),
  );
  const imports = Object.keys(libraries).map((name) => [name, `/page/${fileOf(name)}`]);
  const map = JSON.stringify({ imports: { ...Object.fromEntries(imports), ...packageUrls } });
  const html = (await readFile(join(folder, "index.html"), "utf8"))
    .replace(/(?<=<script type="importmap">).*?(?=<\/script>)/s, () => map)
    .replace("<!-- introduction -->", () => introduction(isClone))
    .replace(/(src="[^"]*)\.ts"/, `$1${moduleExtension}"`);
  const policy = [
    "default-src 'none'",
    `script-src 'self' 'sha256-${createHash("sha256").update(map).digest("base64")}'`,
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join("; ");
  return { html: { type: "text/html; charset=utf-8", body: html }, policy, files };
}

let loaded: Promise<Page> | undefined;

/** Reads the page and its files at the first call, and returns the same page later. */
export function loadPage(): Promise<Page> {
  loaded ??= load();
  return loaded;
}
