// Builds the packages and installs their tarballs into a folder.
import { cpSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { spawnSync } from "cross-spawn";
import { packageFolders, root } from "../../../launch/projects.mjs";
import { publishedPackages } from "../../../release/packages.ts";
import { packTogether, tarballName } from "../../../release/tarballs.ts";
import { writeExamples } from "./first-steps.ts";
import type { Runtime } from "./runtimes.ts";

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

export async function createProject(folder: string, runtimes: readonly Runtime[]): Promise<void> {
  const packages = await publishedPackages(root);
  await packTogether(packages, join(folder, "tarballs"), undefined);
  // npm would keep the packages of an earlier run, because they have the same versions.
  for (const name of ["@coterie", "coterie", ".package-lock.json", "../package-lock.json"])
    rmSync(join(folder, "node_modules", name), { recursive: true, force: true });
  const dependencies = {
    ...Object.fromEntries(
      packages.map(({ manifest }) => [manifest.name, `file:tarballs/${tarballName(manifest)}`]),
    ),
    ...Object.fromEntries(runtimes.flatMap(({ dependency }) => (dependency ? [dependency] : []))),
  };
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies }));
  const flags = [
    "--ignore-scripts",
    "--no-package-lock-only",
    "--no-bin-links",
    "--no-audit",
    "--no-fund",
    "--prefer-offline",
  ];
  run(folder, "npm", "install", "--prefix", folder, ...flags);
  cpSync(join(import.meta.dirname, "../programs"), join(folder, "programs"), { recursive: true });
  writeExamples(join(folder, "programs"));
}
