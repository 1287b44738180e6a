// Lists the workspace's packages and projects, for all tools. This file is plain JavaScript without dependencies, so that it
// runs on Node 20 in a fresh clone. projects.d.mts has its types.
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = join(dirname(fileURLToPath(import.meta.url)), "../..");

export const groups = ["foundation", "testing", "protocols", "teaching", "documents", "services", "servers"];

export const isInternal = (entry) => /\/internal(\/|$)/.test(entry);

export function publishedManifest(text) {
  const manifest = JSON.parse(text);
  delete manifest.exports?.["./test/*"];
  return manifest;
}

/** Git may leave a moved project's folder behind, so only folders with a package.json count. */
function projectsIn(parent, workspace) {
  if (!existsSync(join(workspace, parent))) return [];
  return readdirSync(join(workspace, parent))
    .sort()
    .map((name) => `${parent}/${name}`)
    .filter((folder) => existsSync(join(workspace, folder, "package.json")));
}

export function packageFolders(workspace = root) {
  const folders = ["packages", ...groups.map((group) => `packages/${group}`)]
    .flatMap((parent) => projectsIn(parent, workspace))
    .map((folder) => [basename(folder), folder]);
  return new Map(folders.sort(([a], [b]) => (a < b ? -1 : 1)));
}

export const projectFolders = () => [
  ...projectsIn("apps", root),
  ...packageFolders().values(),
  ...projectsIn("tools", root),
  ...projectsIn("tools/e2e", root),
];

export function packagePath(name, ...inside) {
  const folders = packageFolders();
  if (!folders.has(name))
    throw new Error(`there is no package "${name}"; there are: ${[...folders.keys()].join(", ")}`);
  return join(root, folders.get(name), ...inside);
}
