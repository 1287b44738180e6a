// Reads the packages' tables of planted bugs, and compares them with the source that they quote.
import { existsSync, readFileSync } from "node:fs";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import type { PlantedBug } from "@coterie/simulation";
import { packageFolders, packagePath, root } from "../../launch/projects.mjs";
import { bugTable } from "./suites.ts";
import { type TestedBug, testedBugs } from "./tested.ts";

/** A bug that the worlds of a suite must find, unless it is listed as not found yet. */
export type SimulatedBug = PlantedBug & { readonly suite: string; readonly isExpected: boolean };

/** A bug with the name of its package, and the absolute path of the file to change. */
export type ListedBug = (TestedBug | SimulatedBug) & { readonly owner: string; readonly path: string };

/** The bugs of a package, of a suite, or of `all`. */
export async function listBugs(name: string): Promise<ListedBug[]> {
  const bugs: ListedBug[] = [];
  for (const owner of packageFolders().keys()) {
    for (const bug of await testedBugs(owner))
      bugs.push({ ...bug, owner, path: packagePath(owner, bug.file) });
    const { planted = [], notFoundYet = [] } = await bugTable(packagePath(owner, "simulation"));
    for (const bug of [...planted, ...notFoundYet]) {
      const path = String(bug.file).startsWith("file:") ? fileURLToPath(bug.file) : String(bug.file);
      bugs.push({ ...bug, owner, path, suite: bug.suite ?? owner, isExpected: planted.includes(bug) });
    }
  }
  return bugs.filter((bug) => name === "all" || name === bug.owner || ("suite" in bug && name === bug.suite));
}

/** Why a bug cannot be planted, and what to do. Undefined if its entry is up to date. */
export function whyOutdated(bug: ListedBug): string | undefined {
  const file = relative(root, bug.path);
  const table = packagePath(bug.owner, "test" in bug ? "test/planted.ts" : "simulation/planted*.ts");
  const advice = `Update or delete the bug in ${relative(root, table)}`;
  if (!existsSync(bug.path)) return `${file} does not exist. ${advice}`;
  const times = readFileSync(bug.path, "utf8").split(bug.find).length - 1;
  if (times === 1) return undefined;
  return `${JSON.stringify(bug.find)} occurs ${times} times in ${file}, not once. ${advice}`;
}
