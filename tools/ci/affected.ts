// Finds what `npm run test:affected` must check.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolders, root } from "../launch/projects.mjs";

export interface Project {
  readonly folder: string;
  readonly name: string;
  /** The names of all its dependencies. */
  readonly uses: readonly string[];
  /** Those of them that its users do not get through it, such as the dependencies of its tests. */
  readonly usesAlone?: readonly string[];
}

/** The tests of these projects read all pages. */
const pageReaders = ["apps/docs", "tools/doc-examples", "tools/frameworks"];
/** All projects are built or tested with these files. */
const shared =
  /^(ava\.config\.js|tsconfig\.base\.json|pnpm-workspace\.yaml|packages\/buf\.yaml|tools\/(ci|launch|bundle|test-support)\/(?!test\/).*)$/;

/** The folders of the projects that contain one of the files, and of the projects that depend on them. */
export function affectedBy(files: readonly string[], projects: readonly Project[]): Set<string> {
  const code = files.filter((file) => !file.endsWith(".md"));
  // If a package.json has changed too, it selects the project whose dependencies are new.
  const isUpdate = code.includes("pnpm-lock.yaml") && !code.some((file) => file.endsWith("/package.json"));
  if (isUpdate || code.some((file) => shared.test(file)))
    return new Set(projects.map(({ folder }) => folder));

  const within = (folder: string): string[] => code.filter((file) => file.startsWith(`${folder}/`));
  const isUsedByOthers = (file: string): boolean => !/\.(test|cases|trial|types|bench)\.ts$/.test(file);
  const reached = new Set(projects.filter(({ folder }) => within(folder).some(isUsedByOthers)));
  for (const { name } of reached)
    for (const other of projects)
      if (other.uses.includes(name) && !other.usesAlone?.includes(name)) reached.add(other);
  const names = new Set([...reached].map(({ name }) => name));
  const affected = projects.filter(
    ({ folder, uses }) => within(folder).length > 0 || uses.some((name) => names.has(name)),
  );
  return new Set([
    ...affected.map(({ folder }) => folder),
    ...(code.length < files.length ? pageReaders : []),
  ]);
}

export function readProjects(): Project[] {
  return projectFolders().map((folder) => {
    const { name, dependencies, devDependencies, peerDependencies, scripts, nx } = JSON.parse(
      readFileSync(join(root, folder, "package.json"), "utf8"),
    );
    const listed = Object.keys({ ...dependencies, ...devDependencies, ...peerDependencies });
    // A user lists a peer itself. But an app, a tool or a package that tsc does not build may contain any of its dependencies.
    const mayContainAll = !folder.startsWith("packages/") || !scripts.build.startsWith("tsc ");
    const usesAlone = mayContainAll ? [] : listed.filter((one) => !dependencies?.[one]);
    return { folder, name, usesAlone, uses: [...listed, ...(nx?.implicitDependencies ?? [])] };
  });
}

/**
 * The files that have changed since the current branch left `base`, including uncommitted, new and deleted ones. The default is
 * `origin/main`, or `main` in a repository without it. Throws if git does not know `base`.
 */
export function changedFiles(base?: string, cwd: string = root): string[] {
  const git = (...args: string[]): string =>
    execFileSync("git", args, { cwd, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 26 });
  const main = git("branch", "--remotes", "--list", "origin/main") ? "origin/main" : "main";
  const fork = git("merge-base", "HEAD", base ?? main).trim();
  const changed = git("diff", "--name-only", "--no-renames", "-z", fork);
  return (changed + git("ls-files", "--others", "--exclude-standard", "-z")).split("\0").filter(Boolean);
}
