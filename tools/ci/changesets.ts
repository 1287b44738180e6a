// Checks that a changeset describes each change to the source of a published package since that package's last version step.
// A changeset that names the package describes all its changes. An empty one describes the commit that adds it and those before.
//
//   node tools/ci/changesets.ts
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../launch/projects.mjs";
import { namesPackage, type Package, publishedPackages, waitingChangesets } from "../release/packages.ts";

/** Git and JavaScript read these patterns alike. */
const emptyChangeset = "^---[ \r\n]+---";
const versionLine = '^  "version":';

const gitIn = (cwd: string, ...args: string[]): string[] =>
  execFileSync("git", args, { cwd, encoding: "utf8" }).split("\n").filter(Boolean);

/** The names of the packages that need a changeset. Changes that are not committed count too. */
export async function undescribedPackages(workspace: string): Promise<string[]> {
  const git = (...args: string[]): string[] => gitIn(workspace, ...args);
  const isUncommitted = (...paths: string[]): boolean =>
    git("status", "--porcelain", "--", ...paths).length > 0;
  const waiting = (await waitingChangesets(workspace))
    .map((name) => join(workspace, ".changeset", name))
    .map((file) => ({ file, text: readFileSync(file, "utf8") }));
  if (waiting.some(({ file, text }) => new RegExp(emptyChangeset).test(text) && isUncommitted(file)))
    return [];
  // A version step deletes the empty changesets, but may leave the version of their packages as it is.
  const addsEmpty = ["--no-renames", "--diff-filter=AM", "--pickaxe-regex", `-S${emptyChangeset}`];
  const excused = git("log", "--format=%H", ...addsEmpty, "--", ".changeset");

  function needsChangeset({ manifest: { name, version }, folder }: Package): boolean {
    if (waiting.some(({ text }) => namesPackage(text, name))) return false;
    const file = join(folder, "package.json");
    const versionSteps = git("log", "-1", "--format=%H", `-G${versionLine}`, "--", file);
    const isNewVersion = git("diff", "HEAD", "--", file).includes(`+  "version": "${version}",`);
    if (versionSteps.length === 0 || isNewVersion) return false;
    // The package `coterie` contains the demo's command line.
    const demo = name === "coterie" ? [join(workspace, "apps/cluster/src")] : [];
    const sources = [join(folder, "src"), join(folder, "proto"), ...demo];
    const undescribed = ["--no-merges", "HEAD", "--not", ...versionSteps, ...excused];
    const commits = git("rev-list", "-1", ...undescribed, "--", ...sources);
    return commits.length > 0 || isUncommitted(...sources);
  }

  return (await publishedPackages(workspace)).filter(needsChangeset).map(({ manifest }) => manifest.name);
}

if (import.meta.main) {
  if (gitIn(root, "rev-parse", "--is-shallow-repository")[0] === "true")
    console.error("changesets: this clone lacks older commits. To check them, run: git fetch --unshallow");
  const names = await undescribedPackages(root);
  for (const name of names)
    console.error(`changesets: the source of ${name} has changed, and no changeset names it`);
  console.log(
    names.length > 0
      ? "changesets: run `npx @changesets/cli`, with `--empty` if users do not notice the change"
      : "changesets: ok",
  );
  process.exitCode = names.length > 0 ? 1 : 0;
}
