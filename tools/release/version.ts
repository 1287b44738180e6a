// Turns the waiting changesets into versions and changelogs. Two private packages get the version of `coterie`:
// the root, which users install from git, and apps/cluster, whose command line reports it.
//
//   node tools/release/version.ts
import { readFile, writeFile } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { arrangeLatestRelease } from "./changelog.ts";
import { run } from "./command.ts";
import { changesClient, publishedPackages, waitingChangesets, workspace } from "./packages.ts";

async function replaceIn(file: string, pattern: RegExp, replacement: string): Promise<void> {
  await writeFile(file, (await readFile(file, "utf8")).replace(pattern, replacement));
}

/** The client has no dependency on the packages that it contains, so changesets would leave it with their old code. */
async function includeClient(waiting: readonly string[]): Promise<void> {
  const folder = join(workspace, ".changeset");
  const texts = await Promise.all(waiting.map((name) => readFile(join(folder, name), "utf8")));
  const packages = await publishedPackages(workspace);
  if (!changesClient(texts, packages)) return;
  const withSteps = texts.filter((text) => /^Upgrading:/m.test(text));
  const prefix = changesClient(withSteps, packages) ? "Upgrading: " : "";
  await writeFile(
    join(folder, "client-follows-services.md"),
    `---\n"@coterie/client": patch\n---\n\n${prefix}Read the changelog of [@coterie/cluster](../packages/services/cluster/CHANGELOG.md). This package contains the clients of its services, so their changes apply.\n`,
  );
}

const waiting = await waitingChangesets(workspace);
if (waiting.length === 0) {
  console.log("version: no changesets are waiting");
} else {
  const before = new Map((await publishedPackages(workspace)).map((p) => [p.folder, p.manifest.version]));
  await includeClient(waiting);
  await run("changeset", ["version"], { cwd: workspace });
  const packages = await publishedPackages(workspace);
  const changed = packages.filter((p) => before.get(p.folder) !== p.manifest.version);
  for (const { manifest, folder } of changed) {
    const changelog = join(folder, "CHANGELOG.md");
    const path = relative(workspace, folder).replaceAll(sep, "/");
    await writeFile(changelog, arrangeLatestRelease(await readFile(changelog, "utf8"), path));
    if (manifest.name === "coterie")
      for (const file of ["package.json", "apps/cluster/package.json"])
        await replaceIn(join(workspace, file), /(?<="version": ")[^"]+/, manifest.version);
    if (manifest.name === "@coterie/cluster")
      await replaceIn(join(folder, "src/core/release.ts"), /(?<=name: ")[^"]+/, manifest.version);
    console.log(`version: ${manifest.name} ${manifest.version}`);
  }
  // The linter checks these pages too, and would reject the release's commit.
  const changelogs = changed.map(({ folder }) => join(folder, "CHANGELOG.md"));
  await run("biome", ["format", "--write", ...changelogs], { cwd: workspace });
}
