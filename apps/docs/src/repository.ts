// What the site needs to know about the repository: its pages and its published packages.
import { globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import {
  groups,
  packageFolders,
  projectFolders,
  publishedManifest,
  root,
} from "../../../tools/launch/projects.mjs";
import { isPlumbing } from "./plumbing.ts";

export { groups, root };

/** Holds everything that a build writes, except for the result of `npm run docs:build`. */
export const workFolder: string = join(root, "apps/docs/dist");

/** The repository's web address, if it is known. */
export const repository: string | undefined = process.env.COTERIE_REPOSITORY?.replace(/\/$/, "") || undefined;

/** The files that match, relative to the repository's root and with forward slashes. */
export function filesMatching(...patterns: string[]): string[] {
  return globSync(patterns, { cwd: root })
    .map((path) => path.replaceAll("\\", "/"))
    .sort();
}

export const read = (path: string): string => readFileSync(join(root, path), "utf8").replaceAll("\r\n", "\n");

/** The patterns for files in the folder of each package and app. */
export const inProjects = (...patterns: string[]): string[] =>
  projectFolders()
    .filter((folder) => !folder.startsWith("tools/"))
    .flatMap((folder) => patterns.map((pattern) => `${folder}/${pattern}`));

/** The Markdown files that become pages. Inventories of tests are left out. */
export const pageFiles = (): string[] =>
  filesMatching(
    "*.md",
    "docs/**/*.md",
    ...groups.map((group) => `packages/${group}/README.md`),
    ...inProjects("*.md", "docs/**/*.md"),
    "{apps,tools}/README.md",
    "tools/{*,e2e/*}/README.md",
  );

export interface Entry {
  /** What a program imports, such as `@coterie/log-engine/testing`. */
  readonly name: string;
  readonly source: string;
}

export interface Package {
  readonly name: string;
  /** The name of the package's folder, such as `raft`. */
  readonly folder: string;
  readonly description: string;
  /** The entry points that the API reference describes. */
  readonly entries: readonly Entry[];
  readonly dependencies: readonly string[];
}

interface Manifest {
  readonly name: string;
  readonly private?: boolean;
  readonly description?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, Target>>;
}

type Target = string | null | undefined | { readonly [condition: string]: Target };

/** The source file that Node loads for a target of `exports`. */
function sourceOf(target: Target): string | undefined {
  if (typeof target === "string") return /(?<!\.d)\.ts$/.test(target) ? target : undefined;
  return target ? sourceOf(target["@coterie/source"] ?? target.node ?? target.default) : undefined;
}

export function publishedPackages(): Package[] {
  return [...packageFolders()].flatMap(([folder, place]) => {
    const manifest = publishedManifest(read(`${place}/package.json`)) as Manifest;
    if (manifest.private) return [];
    const entries = Object.entries(manifest.exports ?? {}).flatMap(([path, target]) => {
      const source = sourceOf(target);
      const name = manifest.name + path.slice(1);
      return source && !isPlumbing(name) ? [{ name, source: posix.join(place, source) }] : [];
    });
    const { name, description = "", dependencies = {} } = manifest;
    return [{ name, folder, description, entries, dependencies: Object.keys(dependencies) }];
  });
}
