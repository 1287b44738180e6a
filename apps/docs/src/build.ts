// Builds the site: TypeDoc writes the API reference, all pages are rendered, and Starlight adds the layout and the search index.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildPlayground } from "@coterie/playground/build";
import { packageFolders } from "../../../tools/launch/projects.mjs";
import { checkSite } from "./check.ts";
import { createLinks, type LinkOptions } from "./links.ts";
import { menuOf } from "./menu.ts";
import { apiPages, listPages, writtenPages } from "./pages.ts";
import { filesMatching, inProjects, pageFiles, publishedPackages, root, workFolder } from "./repository.ts";

export interface BuildOptions extends LinkOptions {
  readonly signal?: AbortSignal;
  readonly report?: (step: string) => void;
}

const app = join(root, "apps/docs");

function hashOf(files: readonly string[], ...more: unknown[]): string {
  const hash = createHash("sha256").update(JSON.stringify([files, more]));
  for (const file of files) hash.update(readFileSync(join(root, file)));
  return hash.digest("hex");
}

const apiHash = (): string =>
  hashOf(
    filesMatching(
      ...[...packageFolders().values()].map((folder) => `${folder}/{package.json,src/**/*.ts}`),
      "apps/docs/src/*.ts",
      "pnpm-lock.yaml",
    ),
  );

const pictures = "docs/**/*.{svg,png}";
const playground = ["apps/playground/src/**/*.{ts,css}", "apps/cluster/src/lab/page/drawing/*"];

/** Changes when the sources, the pages, their pictures or the options change. */
export const siteHash = ({ base, repository }: LinkOptions): string =>
  hashOf(
    [...pageFiles(), ...filesMatching(pictures, ...inProjects(pictures), "apps/docs/site/*", ...playground)],
    apiHash(),
    base,
    repository,
  );

async function node(
  args: string[],
  signal: AbortSignal | undefined,
  env: NodeJS.ProcessEnv = {},
): Promise<void> {
  const options = { cwd: app, env: { ...process.env, ...env }, maxBuffer: 1 << 26, signal };
  await promisify(execFile)(process.execPath, args, options).catch((error) => {
    throw signal?.aborted ? error : new Error(`${error.message}${error.stdout ?? ""}`, { cause: error });
  });
}

/** The hash of the input from which `cached` has created `folder`, if it has. */
export const cachedHashOf = (folder: string): string | undefined =>
  existsSync(folder) && existsSync(`${folder}.hash`) ? readFileSync(`${folder}.hash`, "utf8") : undefined;

/** Replaces `folder` with the result of `create`, unless it was created from the same input. Returns whether it did. */
export async function cached(folder: string, hash: string, create: () => Promise<string>): Promise<boolean> {
  const stamp = `${folder}.hash`;
  if (cachedHashOf(folder) === hash) return false;
  const created = await create();
  rmSync(stamp, { force: true });
  rmSync(folder, { recursive: true, force: true });
  renameSync(created, folder);
  writeFileSync(stamp, hash);
  return true;
}

/** Runs `use` with an empty folder, and removes the folder afterwards. */
export async function withScratch<T>(use: (scratch: string) => Promise<T>): Promise<T> {
  mkdirSync(workFolder, { recursive: true });
  const scratch = mkdtempSync(join(workFolder, "build-"));
  try {
    return await use(scratch);
  } finally {
    rmSync(scratch, { recursive: true, force: true, maxRetries: 3 });
  }
}

export interface Built {
  /** The static files. */
  readonly folder: string;
  /** Broken links, files without a title, and pages that are in no menu. */
  readonly faults: readonly string[];
}

export async function buildSite(scratch: string, options: BuildOptions): Promise<Built> {
  const { base, repository, signal, report } = options;
  const api = join(workFolder, "api");
  const generated = cached(api, apiHash(), async () => {
    report?.("generating the API reference");
    await node(["src/api.ts", join(scratch, "api")], signal);
    return join(scratch, "api");
  });
  const [{ entryOf }] = await Promise.all([import("./content.ts"), generated]);

  const untitled: string[] = [];
  const found = [...writtenPages((fault) => untitled.push(fault)), ...apiPages(api)];
  const pages = [...found, ...listPages(publishedPackages(), found)];
  report?.(`building ${pages.length} pages and the search index`);
  const links = createLinks(pages, options);
  const entries = [];
  for (const page of pages) entries.push(await entryOf(page, { pages, links, base }));
  const { sidebar, unlisted } = menuOf(pages);
  writeFileSync(join(scratch, "entries.json"), JSON.stringify(entries));
  writeFileSync(join(scratch, "settings.json"), JSON.stringify({ base, repository, sidebar }));

  const astro = ["node_modules/astro/bin/astro.mjs", "build", "--config", "site/astro.config.js"];
  // With any other NODE_ENV, Starlight leaves out the search.
  await node(astro, signal, {
    NODE_ENV: "production",
    COTERIE_DOCS_BUILD: scratch,
    ASTRO_TELEMETRY_DISABLED: "1",
  });
  const folder = join(scratch, "site");
  cpSync(join(app, "site/icon.svg"), join(folder, "favicon.svg"));
  await buildPlayground(join(folder, "playground"));
  for (const [copy, path] of links.copies) cpSync(join(root, path), join(folder, copy));

  const inNoMenu = unlisted.map((file) => `${file} is in no menu: add it to apps/docs/src/menu.ts`);
  return { folder, faults: [...untitled, ...inNoMenu, ...links.broken, ...checkSite(folder, base)] };
}
