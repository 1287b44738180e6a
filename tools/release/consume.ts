import { copyFile, mkdir, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { isInternal } from "../launch/projects.mjs";
import { run } from "./command.ts";
import type { Manager } from "./managers.ts";
import { entryNames, type Package } from "./packages.ts";
import { inParallel } from "./parallel.ts";

/** What a project needs to import everything from a package: `coterie` re-exports all other packages. */
function exported(of: Package, packages: readonly Package[]): { entries: string[]; peers: string[] } {
  const isAll = of.manifest.name === "coterie";
  const manifests = (isAll ? packages : [of]).map((p) => p.manifest);
  const entries = manifests.flatMap(entryNames);
  return {
    entries: isAll
      ? entries.filter((entry) => !isInternal(entry)).map((entry) => entry.replace("@coterie/", "coterie/"))
      : entries,
    peers: manifests
      .flatMap((manifest) => Object.entries(manifest.peerDependencies ?? {}))
      .filter(([name]) => !(isAll && name.startsWith("@coterie/")))
      .map(([name, range]) =>
        name.startsWith("@coterie/") || range.includes(" ") ? name : `${name}@${range}`,
      ),
  };
}

/** Installs `chosen` by name into an empty project, imports their entry points and runs their command lines. */
async function tryProject(
  manager: Manager,
  chosen: readonly Package[],
  packages: readonly Package[],
  folder: string,
  signal: AbortSignal,
): Promise<void> {
  const inProject = ([command, ...first]: Manager["add"], ...args: string[]): Promise<string> =>
    run(command, [...first, ...args], { cwd: folder, env: manager.env, signal, timeoutMs: 900_000 });
  const manifests = chosen.map((p) => p.manifest);
  const all = chosen.map((p) => exported(p, packages));
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, "package.json"), JSON.stringify({ private: true, type: "module" }));
  await inProject(manager.add, ...new Set([...manifests.map((m) => m.name), ...all.flatMap((p) => p.peers)]));
  const expected = {
    versions: Object.fromEntries(manifests.map((m) => [m.name, m.version])),
    entries: all.flatMap((p) => p.entries),
  };
  await writeFile(join(folder, "expected.json"), JSON.stringify(expected));
  for (const program of ["import-all.mjs", "counter.mjs"])
    await copyFile(join(import.meta.dirname, "consumer", program), join(folder, program));
  await inProject(manager.node, "import-all.mjs");
  for (const command of manifests.flatMap((m) => Object.keys(m.bin ?? {})))
    await inProject(manager.exec, command, "--help");
  if (manifests.some((m) => m.name === "coterie")) {
    const printed = await inProject(manager.node, "counter.mjs");
    if (printed.match(/reads 3/g)?.length !== 3) throw new Error(`counter.mjs printed:\n${printed}`);
  }
  await rm(folder, { recursive: true, force: true });
}

/** Uses every package from the registry as a new user would. Returns the failures. */
export async function tryPackages(
  manager: Manager,
  packages: readonly Package[],
  folder: string,
  signal: AbortSignal,
): Promise<string[]> {
  const failures: string[] = [];
  await inParallel(manager.separate ? packages.map((p) => [p]) : [packages], async (chosen) => {
    const name = manager.separate ? basename(chosen[0]!.folder) : "all";
    await tryProject(manager, chosen, packages, join(folder, name), signal).catch((error: Error) => {
      signal.throwIfAborted();
      failures.push(`${name}: ${error.message}`);
    });
  });
  return failures;
}
