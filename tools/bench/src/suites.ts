import { globSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { projectFolders, root } from "../../launch/projects.mjs";
import type { Suite } from "./bench.ts";

/** Returns the absolute path of every suite in the workspace, by the suite's name. */
export function findSuites(): ReadonlyMap<string, string> {
  const patterns = projectFolders().map((folder) => `${folder}/bench/*.bench.ts`);
  const files = globSync(patterns, { cwd: root }).sort();
  return new Map(files.map((file) => [basename(file, ".bench.ts"), join(root, file)]));
}

export async function loadSuite(file: string): Promise<Suite> {
  const suite = (await import(pathToFileURL(file).href)) as Partial<Suite>;
  if (typeof suite.run !== "function" || typeof suite.peers !== "object")
    throw new Error(`${file} is not a suite: it must export \`peers\` and \`run\``);
  return suite as Suite;
}
