import { existsSync, globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { PlantedBug, Suite } from "@coterie/simulation";
import { type Planted, plant } from "@coterie/simulation/plant";
import { projectFolders, root } from "../../launch/projects.mjs";

/** Every suite of the repository by name: `packages/protocols/raft/simulation/raft.suite.ts` is `raft`. */
export function findSuites(): ReadonlyMap<string, string> {
  const patterns = projectFolders().map((folder) => `${folder}/simulation/*.suite.ts`);
  const files = globSync(patterns, { cwd: root }).sort();
  return new Map(files.map((file) => [basename(file, ".suite.ts"), join(root, file)]));
}

/** The suites that `simulate all` runs. It leaves out `naive`, the example that is broken on purpose. */
export function soundSuites(): ReadonlyMap<string, string> {
  return new Map([...findSuites()].filter(([name]) => name !== "naive"));
}

/** The file of a suite. Throws if there is none of this name. */
export function fileOf(name: string): string {
  const suites = findSuites();
  const file = suites.get(name);
  if (file === undefined)
    throw new Error(`there is no suite "${name}"; there are: ${[...suites.keys()].join(", ")}`);
  return file;
}

interface BugTable {
  readonly planted?: readonly PlantedBug[];
  /** Bugs that can be planted by name, but that the worlds do not find yet. */
  readonly notFoundYet?: readonly PlantedBug[];
}

/** The planted bugs of the suites in a folder, from its `planted.ts`. */
export async function bugTable(folder: string): Promise<BugTable> {
  const file = join(folder, "planted.ts");
  return existsSync(file) ? ((await import(pathToFileURL(file).href)) as BugTable) : {};
}

/** Loads a suite, optionally with a planted bug. Call it once per process, since a planted bug cannot be removed. */
export async function loadSuite(file: string, bug?: string): Promise<Suite<unknown, unknown>> {
  let planted: Planted | undefined;
  if (bug !== undefined) {
    const { planted: expected = [], notFoundYet = [] } = await bugTable(dirname(file));
    const bugs = [...expected, ...notFoundYet];
    const found = bugs.find(({ name }) => name === bug);
    if (found === undefined)
      throw new Error(
        `there is no planted bug "${bug}"; there are: ${bugs.map(({ name }) => name).join(", ")}`,
      );
    planted = plant(found);
  }
  const module = (await import(pathToFileURL(file).href)) as { readonly suite?: Suite<unknown, unknown> };
  if (planted?.took === false)
    throw new Error(`${bug} has no effect in this suite, which does not load its file`);
  if (module.suite === undefined) throw new Error(`${file} exports no "suite"`);
  return module.suite;
}
