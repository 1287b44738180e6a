import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { packageFolders, root } from "../launch/projects.mjs";

/** The files and folders that have documents for users. */
export const documentPaths: readonly string[] = [
  "README.md",
  "ARCHITECTURE.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  "docs",
  "apps",
  "packages",
];

/** The folders of the packages that have `src`. The package `coterie` is built from the others. */
export const packagesWithSources = (): string[] =>
  [...packageFolders()].filter(([name]) => name !== "coterie").map(([, folder]) => folder);

/** Folders with installed, built, generated or recorded files. */
const skipped = new Set(["node_modules", "dist", "out-tsc", "gen", "golden"]);

/** Yields the files at or below a path whose names match. Skips installed, built, generated and recorded files. */
export function* sourceFiles(path: string, name: RegExp): Generator<string> {
  if (statSync(path).isFile()) {
    if (name.test(path)) yield path;
    return;
  }
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    const isFolder = entry.isDirectory() && !skipped.has(entry.name);
    if (isFolder || entry.isFile()) yield* sourceFiles(join(path, entry.name), name);
  }
}

/** The files and folders to check: the command-line arguments, relative to the repository's root, or `all`. */
export function pathsToCheck(all: readonly string[]): readonly string[] {
  const given = process.argv.slice(2);
  return (given.length > 0 ? given : all).map((path) => join(root, path));
}
