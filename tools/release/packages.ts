import { readdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { packageFolders, publishedManifest } from "../launch/projects.mjs";

/** The fields of a package.json that these tools read. */
export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly keywords?: readonly string[];
  readonly license?: string;
  readonly files?: readonly string[];
  readonly publishConfig?: { readonly access?: string };
  readonly bin?: Readonly<Record<string, string>>;
  readonly private?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, unknown>>;
  readonly imports?: unknown;
  readonly engines?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<
    Record<string, string | { readonly node?: string; readonly default: string } | null>
  >;
}

export interface Package {
  readonly manifest: Manifest;
  readonly folder: string;
}

/** The root of the workspace. */
export const workspace: string = resolve(import.meta.dirname, "../..");

/** Every package under `packages/` that is not private. A release publishes these. */
export async function publishedPackages(root: string): Promise<Package[]> {
  const found: Package[] = [];
  for (const path of packageFolders(root).values()) {
    const folder = join(root, path);
    const manifest = publishedManifest(await readFile(join(folder, "package.json"), "utf8")) as Manifest;
    if (!manifest.private) found.push({ manifest, folder });
  }
  return found;
}

/** The names under which a program imports the entry points of a package. */
export function entryNames({ name, exports = {} }: Manifest): string[] {
  return Object.keys(exports)
    .filter((entry) => !/\*|package\.json/.test(entry))
    .map((entry) => name + entry.slice(1));
}

/** The changesets that the next version step will consume. */
export async function waitingChangesets(root: string): Promise<string[]> {
  const names = await readdir(join(root, ".changeset"));
  return names.filter((name) => name.endsWith(".md") && name !== "README.md");
}

/** Whether the front matter of a changeset lists this package. */
export const namesPackage = (changeset: string, name: string): boolean =>
  new RegExp(`^\\s*["']?${name}["']?\\s*:`, "m").test(changeset.split("---")[1] ?? "");

/** Whether one of these changesets names a package whose code the build of `@coterie/client` may copy. */
export function changesClient(changesets: readonly string[], packages: readonly Package[]): boolean {
  const copied = ["@coterie/cluster", ...closure("@coterie/cluster", packages)];
  return changesets.some((text) => copied.some((name) => namesPackage(text, name)));
}

/** The direct and indirect runtime dependencies of `name` among `packages`. */
export function closure(name: string, packages: readonly Package[]): string[] {
  const byName = new Map(packages.map((p) => [p.manifest.name, p.manifest]));
  const reached = new Set<string>();
  const visit = (from: string): void => {
    for (const dependency of Object.keys(byName.get(from)?.dependencies ?? {})) {
      if (!byName.has(dependency) || reached.has(dependency)) continue;
      reached.add(dependency);
      visit(dependency);
    }
  };
  visit(name);
  reached.delete(name);
  return [...reached].sort();
}

/** The `engines.node` of every package. */
export const supportedNode = ">=26";
export const oldestNode = "26.0.0";
