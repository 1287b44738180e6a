// Publishes every package whose version is not in the registry yet, and creates its git tag. It is safe to run this again after
// a failure. Never run `changeset publish` directly: its tarballs lack the repository's address, and their links do not work.
//
//   COTERIE_REPOSITORY=https://github.com/OWNER/NAME node tools/release/publish.ts
import { createHash } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { run, runInTerminal } from "./command.ts";
import { contentProblems } from "./contents.ts";
import { finishTarball } from "./finish.ts";
import { type Package, publishedPackages, waitingChangesets, workspace } from "./packages.ts";
import type { Repository } from "./repository.ts";
import { build, configuredRepository } from "./tarballs.ts";

/** The file that `changeset pack` writes for `changeset publish --from-pack-dir`. */
interface PublishPlan {
  readonly plan: {
    readonly name: string;
    readonly tarball?: { readonly path: string; integrity: string };
  }[][];
}

export async function checkWorkspace(packages: readonly Package[]): Promise<void> {
  if ((await waitingChangesets(workspace)).length > 0)
    throw new Error("changesets are waiting: run `npm run release:version` and commit the result");
  for (const { manifest } of packages)
    if (manifest.version === "0.0.0")
      throw new Error(`${manifest.name} has no version yet: add a changeset for it, or mark it private`);
  if ((await run("git", ["status", "--porcelain"], { cwd: workspace })) !== "")
    throw new Error("the working tree has uncommitted changes: commit or remove them");
}

export async function targetRegistry(): Promise<string> {
  const registry = (await run("pnpm", ["config", "get", "registry"], { cwd: workspace })).trim();
  // `npm run release:publish --registry URL` sets this variable, but pnpm does not read it.
  const wanted = process.env.npm_config_registry;
  if (wanted !== undefined && new URL(wanted).href !== new URL(registry).href)
    throw new Error("npm and pnpm use different registries: set the one that you want in your .npmrc");
  return registry;
}

async function packUnpublished(
  packages: readonly Package[],
  repository: Repository,
  into: string,
): Promise<void> {
  await run("changeset", ["pack", "--out-dir", into], { cwd: workspace });
  const file = join(into, "publish-plan.json");
  const content = JSON.parse(await readFile(file, "utf8")) as PublishPlan;
  const problems: string[] = [];
  for (const { name, tarball } of content.plan.flat()) {
    if (tarball === undefined) continue;
    const path = join(into, tarball.path);
    await finishTarball(path, packages.find((p) => p.manifest.name === name)!, { repository });
    for (const problem of await contentProblems(path, repository, workspace))
      problems.push(`${name}: ${problem}`);
    tarball.integrity = `sha256-${createHash("sha256")
      .update(await readFile(path))
      .digest("base64")}`;
  }
  if (problems.length > 0) throw new Error(`nothing was published:\n${problems.join("\n")}`);
  await writeFile(file, JSON.stringify(content));
}

/** The repository that the release links to. Throws if the command line or the environment asks for anything else. */
export async function repositoryOfRelease(): Promise<Repository> {
  // Rejects all arguments. An ignored `--dry-run` or `--registry` would publish for real.
  parseArgs({});
  if (process.env.npm_config_dry_run) throw new Error("there is no dry run: use `npm run release:rehearse`");
  const repository = await configuredRepository();
  if (repository === undefined)
    throw new Error(
      "set COTERIE_REPOSITORY to the repository's web address (https://github.com/OWNER/NAME): the published packages link to it",
    );
  return repository;
}

async function publish(packages: readonly Package[], repository: Repository): Promise<void> {
  await checkWorkspace(packages);
  console.log(`publish: to ${await targetRegistry()}`);
  await build(packages);
  const scratch = await mkdtemp(join(tmpdir(), "coterie-publish-"));
  try {
    await packUnpublished(packages, repository, scratch);
    const changeset = fileURLToPath(import.meta.resolve("@changesets/cli/bin.js"));
    if (
      !(await runInTerminal(process.execPath, [changeset, "publish", "--from-pack-dir", scratch], {
        cwd: workspace,
      }))
    )
      throw new Error(
        "some packages were not published: fix the cause, and run this again. The workflow can publish a new package only within 48 hours of `npm run release:first`",
      );
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

if (import.meta.main)
  try {
    const repository = await repositoryOfRelease();
    await publish(await publishedPackages(workspace), repository);
  } catch (error) {
    console.error(`publish: ${(error as Error).message}`);
    process.exitCode = 1;
  }
