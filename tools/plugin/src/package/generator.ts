import { join } from "node:path";
import { generateFiles, type Tree, updateJson } from "@nx/devkit";
import { groups } from "../../../launch/projects.mjs";
import { addReference, checkName, format, install, pnpm } from "../project.ts";

export interface PackageOptions {
  /** The package's name without its scope, for instance `multicast`. */
  readonly name: string;
  /** The folder in `packages`, which is also the package's layer. Default: `protocols`. */
  readonly group?: string;
  /** What the package is for, in one line. */
  readonly description?: string;
}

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
  checkName(tree, "package", name);
  if (!groups.includes(group))
    throw new Error(`there is no group ${JSON.stringify(group)}: choose one of ${groups.join(", ")}`);
  const root = `packages/${group}/${name}`;
  generateFiles(tree, join(import.meta.dirname, "files"), root, {
    tmpl: "",
    name,
    type: typeName(name),
    description,
  });
  const readme = `packages/${group}/README.md`;
  tree.write(readme, `${tree.read(readme, "utf8") ?? ""}- [${name}](${name}): ${description}\n`);
  addReference(tree, root);
  addDependency(tree, "packages/coterie", `@coterie/${name}`, "workspace:^");
  addDependency(tree, "tools/e2e/doc-examples", `@coterie/${name}`, "workspace:*");
  return () => {
    install(tree);
    pnpm(tree, "exec", "node", "tools/ci/error-page.ts", "--write");
    // The option tables are read from the packages' sources, which import generated code.
    pnpm(tree, "exec", "nx", "run-many", "-t", "generate");
    pnpm(tree, "exec", "node", "--conditions=@coterie/source", "tools/ci/option-tables.ts", "--write");
    pnpm(tree, "exec", "node", "tools/ci/exports.ts", "--write");
    format(tree, root);
  };
}
