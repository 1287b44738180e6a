// Builds the packages and installs them into a folder, with the layout that npm gives a user's project.
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sync as spawnSync } from "cross-spawn";
import { packageFolders, root } from "../../launch/projects.mjs";
import type { Runtime } from "./runtimes.ts";

const manifestOf = (folder: string): { name: string; dependencies?: Record<string, string> } =>
  JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));

function run(cwd: string, command: string, ...args: string[]): void {
  const { status, error, stdout, stderr } = spawnSync(command, args, {
    cwd,
    encoding: "utf8",
    timeout: 600_000,
  });
  if (status !== 0) throw new Error(`${command} ${args[0]} failed: ${error?.message ?? stdout + stderr}`);
}

/** Runs one compiler for all packages, which is much faster than a task of nx for each. */
export function buildPackages(): void {
  run(root, "nx", "run-many", "-t", "generate", "--outputStyle=static");
  const libraries = [...packageFolders().values()].map((folder) => join(root, folder, "tsconfig.lib.json"));
  run(root, "tsc", "-b", ...libraries.filter(existsSync));
  run(root, process.execPath, "tools/bundle/main.ts", "--all");
  run(root, process.execPath, "tools/bundle/client.ts");
  run(join(root, "packages/servers/zookeeper"), process.execPath, "bundle.ts");
  run(join(root, "packages/coterie"), process.execPath, "build.ts");
}

export function createProject(folder: string, runtimes: readonly Runtime[]): void {
  // The root's package.json lists the libraries that the built packages need.
  const dependencies = {
    ...manifestOf(root).dependencies,
    ...Object.fromEntries(runtimes.flatMap(({ dependency }) => (dependency ? [dependency] : []))),
  };
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies }));
  const flags = ["--ignore-scripts", "--no-bin-links", "--no-audit", "--no-fund", "--prefer-offline"];
  // npm installs a package for another operating system only by force.
  if (runtimes.some(({ name }) => name === "wine")) flags.push("--force");
  run(folder, "npm", "install", "--prefix", folder, ...flags);
  for (const path of packageFolders().values()) {
    const from = join(root, path);
    const to = join(folder, "node_modules", manifestOf(from).name);
    rmSync(to, { recursive: true, force: true });
    const filter = (path: string): boolean => !/\.(map|d\.ts|tsbuildinfo)$/.test(path);
    for (const name of ["package.json", "dist"])
      cpSync(join(from, name), join(to, name), { recursive: true, filter });
  }
  cpSync(join(import.meta.dirname, "../programs"), join(folder, "programs"), { recursive: true });
}
