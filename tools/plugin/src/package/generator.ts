import { execSync } from "node:child_process";
import { join } from "node:path";
import { generateFiles, type Tree, updateJson } from "@nx/devkit";
import { groups } from "../../../launch/projects.mjs";

export interface PackageOptions {
  /** The package's name without its scope, for instance `multicast`. */
  readonly name: string;
  /** The folder in `packages`, which is also the package's layer. Default: `protocols`. */
  readonly group?: string;
  /** What the package is for, in one line. */
  readonly description?: string;
}

const shape = /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/;

/** `two-phase` becomes `TwoPhase`. */
function typeName(name: string): string {
  return name.replaceAll(/(?:^|-)(.)/g, (_, first: string) => first.toUpperCase());
}

function addDependency(tree: Tree, folder: string, name: string, range: string): void {
  updateJson(tree, `${folder}/package.json`, (json: { dependencies: Record<string, string> }) => {
    const dependencies = Object.entries({ ...json.dependencies, [name]: range });
    return { ...json, dependencies: Object.fromEntries(dependencies.sort(([a], [b]) => (a < b ? -1 : 1))) };
  });
}

/**
 * Generates a protocol package with the common structure and a small working protocol. Also adds the package to its group's
 * README, to the root tsconfig.json, and to the dependencies of `coterie` and the example runner. Returns a function that installs
 * dependencies, adds the package's error codes to the reference, fills in the README's option table and formats the files.
 */
export default async function packageGenerator(tree: Tree, options: PackageOptions): Promise<() => void> {
  const { name, group = "protocols", description = "A protocol of the Coterie family" } = options;
  if (!shape.test(name))
    throw new Error(
      `${JSON.stringify(name)} is not a valid package name: use lower case, and hyphens between words`,
    );
  if (!groups.includes(group))
    throw new Error(`there is no group ${JSON.stringify(group)}: choose one of ${groups.join(", ")}`);
  const taken = ["packages", ...groups.map((one) => `packages/${one}`)]
    .map((parent) => `${parent}/${name}`)
    .find((folder) => tree.exists(folder));
  if (taken) throw new Error(`${taken} exists already: choose another name, or remove it first`);
  const root = `packages/${group}/${name}`;
  generateFiles(tree, join(import.meta.dirname, "files"), root, {
    tmpl: "",
    name,
    type: typeName(name),
    description,
  });
  const readme = `packages/${group}/README.md`;
  tree.write(readme, `${tree.read(readme, "utf8") ?? ""}- [${name}](${name}): ${description}\n`);
  updateJson(tree, "tsconfig.json", (json: { references: { path: string }[] }) => {
    const references = [...json.references, { path: `./${root}` }];
    return { ...json, references: references.sort((a, b) => (a.path < b.path ? -1 : 1)) };
  });
  addDependency(tree, "packages/coterie", `@coterie/${name}`, "workspace:^");
  addDependency(tree, "tools/doc-examples", `@coterie/${name}`, "workspace:*");
  return () => {
    const pnpm = (...args: string[]): unknown =>
      // In a shell, because pnpm is a batch file on Windows. No argument needs quotes.
      execSync(["pnpm", ...args].join(" "), { cwd: tree.root, stdio: "inherit" });
    pnpm("install", "--no-frozen-lockfile", "--prefer-offline");
    pnpm("exec", "node", "tools/ci/error-page.ts", "--write");
    // The option tables are read from the packages' sources, which import generated code.
    pnpm("exec", "nx", "run-many", "-t", "generate");
    pnpm("exec", "node", "--conditions=@coterie/source", "tools/ci/option-tables.ts", "--write");
    pnpm("exec", "node", "tools/ci/exports.ts", "--write");
    // Formats the generated files, because their line breaks depend on the length of the package's name.
    pnpm("exec", "biome", "check", "--write", root, "tsconfig.json");
  };
}
