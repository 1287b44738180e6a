// Skips a step of the setup while its inputs and outputs are unchanged. pnpm and nx would notice that too, but they take seconds
// to start. The records are in node_modules, so deleting that folder repeats every step.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolders, root } from "./projects.mjs";

/**
 * @typedef {object} Step
 * @property {string} name
 * @property {string} inputs A fingerprint from before the step, so that the next start notices an edit during it.
 * @property {(result: string) => string} outputs Returns a fingerprint of what the step has left on disk.
 */

const records = join(root, "node_modules/.cache/launcher");

/** Calls `run`, unless the step is up to date. Returns the result of its last run. */
export async function unlessCurrent(
  /** @type {Step} */ { name, inputs, outputs },
  /** @type {() => Promise<string | void>} */ run,
) {
  const file = join(records, name);
  const recordOf = (/** @type {string} */ result) => `${result}\n${inputs}\n${outputs(result)}`;
  const record = existsSync(file) ? readFileSync(file, "utf8") : "";
  const [last] = record.split("\n");
  if (record === recordOf(last)) return last;
  rmSync(file, { force: true });
  const result = (await run()) ?? "";
  mkdirSync(records, { recursive: true });
  writeFileSync(file, recordOf(result));
  return result;
}

export const readJson = (/** @type {string} */ path) => JSON.parse(readFileSync(join(root, path), "utf8"));

/** Hashes the names and contents of files and folders. Their times would not do, because nx rewrites unchanged outputs. */
function fingerprint(/** @type {string[]} */ paths) {
  const hash = createHash("sha256");
  const pending = new Set(paths.map((path) => join(root, path)));
  for (const path of pending) {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of readdirSync(path).sort()) pending.add(join(path, name));
    else if (stats?.isFile()) hash.update(`${path} ${stats.size}\n`).update(readFileSync(path));
  }
  return hash.digest("hex");
}

/** @returns {Step} The download of a package into npm's cache. Its result is a path there. */
export const download = (/** @type {string} */ name, /** @type {string} */ from) => ({
  name,
  inputs: from,
  outputs: (path) => String(existsSync(path)),
});

/** @returns {Step} */
export function installation(/** @type {string} */ node) {
  const inEach = (/** @type {string} */ name) =>
    [".", ...projectFolders()].map((folder) => join(folder, name));
  const files = ["pnpm-lock.yaml", "pnpm-workspace.yaml", ".npmrc", ...inEach("package.json")];
  // Tools keep their caches under names that begin with a dot.
  const list = (/** @type {string} */ folder) =>
    existsSync(folder) ? readdirSync(folder).filter((name) => !name.startsWith(".")) : [];
  return {
    name: "install",
    inputs: `${node} ${process.arch} ${fingerprint(files)}`,
    outputs: () =>
      JSON.stringify([
        // pnpm's copy of the lockfile that it has installed last.
        fingerprint(["node_modules/.pnpm/lock.yaml"]),
        ["node_modules/.bin", ...inEach("node_modules")].map((folder) => list(join(root, folder))),
      ]),
  };
}

/** @returns {Step} The inputs and outputs are those of nx's targets `generate`. */
export function generation() {
  const defaults = readJson("nx.json").targetDefaults.generate;
  const inputs = ["nx.json", "pnpm-lock.yaml"];
  const outputs = [];
  for (const folder of projectFolders()) {
    const { scripts, nx } = readJson(`${folder}/package.json`);
    if (!scripts?.generate) continue;
    const target = { ...defaults, ...nx?.targets?.generate };
    inputs.push(`${folder}/package.json`, ...pathsOf(target.inputs, folder));
    outputs.push(...pathsOf(target.outputs, folder));
  }
  return { name: "generate", inputs: fingerprint(inputs), outputs: () => fingerprint(outputs) };
}

/** Node 20 has no globs, so a pattern covers the whole folder before its first wildcard. */
const pathsOf = (/** @type {unknown[]} */ patterns, /** @type {string} */ project) =>
  patterns
    .filter((pattern) => typeof pattern === "string")
    .map((pattern) => pattern.replace("{projectRoot}", project).replace("{workspaceRoot}", "."))
    .map((pattern) => pattern.replace(/\/[^/]*[*?{[].*/, ""));
