// The steps that all generators share.
import { execSync } from "node:child_process";
import { readJson, type Tree, updateJson } from "@nx/devkit";
import { groups } from "../../launch/projects.mjs";

const shape = /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/;

/** Git, the linter or the documentation site skips folders with these names. */
const reserved = ["coverage", "dist", "files", "gen", "golden", "out", "out-tsc", "test"];

/** Throws unless a new project can have this name. Apps, packages and tools share the scope `@coterie`. */
export function checkName(tree: Tree, kind: "app" | "package", name: string): void {
  if (!shape.test(name))
    throw new Error(
      `${JSON.stringify(name)} is not a valid ${kind} name: use lower case, and hyphens between words`,
    );
  if (reserved.includes(name))
    throw new Error(`the workspace's tools skip folders named "${name}": choose another name`);
  for (const parent of [
    "packages",
    ...groups.map((group) => `packages/${group}`),
    "apps",
    "tools",
    "tools/e2e",
  ])
    for (const child of tree.children(parent)) {
      const folder = `${parent}/${child}`;
      if (child === name)
        throw new Error(`${folder} exists already: choose another name, or remove it first`);
      const manifest = `${folder}/package.json`;
      if (tree.exists(manifest) && readJson(tree, manifest).name === `@coterie/${name}`)
        throw new Error(`@coterie/${name} exists already in ${folder}: choose another name`);
    }
}

/** Adds a project to the root tsconfig.json. */
export function addReference(tree: Tree, folder: string): void {
  updateJson(tree, "tsconfig.json", (json: { references: { path: string }[] }) => {
    const references = [...json.references, { path: `./${folder}` }];
    return { ...json, references: references.sort((a, b) => (a.path < b.path ? -1 : 1)) };
  });
}

/** Runs pnpm in a shell, because it is a batch file on Windows. No argument may need quotes. */
export function pnpm(tree: Tree, ...args: string[]): void {
  execSync(["pnpm", ...args].join(" "), { cwd: tree.root, stdio: "inherit" });
}

/** Adds the new project to the lockfile, and links its dependencies. */
export function install(tree: Tree): void {
  execSync("node tools/launch/lock.mjs --prefer-offline", { cwd: tree.root, stdio: "inherit" });
}

/** Formats generated files, whose line breaks depend on the generator's options. */
export const format = (tree: Tree, ...paths: string[]): void =>
  pnpm(tree, "exec", "biome", "check", "--write", "tsconfig.json", ...paths);
