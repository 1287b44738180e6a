// Rejects import cycles between source files, including type-only imports. In apps/cluster, rejects product files that import
// the laboratory. Rejects imports of a tool or of another package's tests by path, and sources that import the code for tests or
// a package that their users do not install.
//
//   node tools/ci/imports.ts                  checks all apps, packages and tools
//   node tools/ci/imports.ts packages/protocols/raft    checks one folder
import { readFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { root } from "../launch/projects.mjs";
import type { Project } from "./layers.ts";
import { pathsToCheck, sourceFiles } from "./source-files.ts";

/** The folder of the product. Its files must not import the laboratory; only `main.ts` imports both. */
const product = "apps/cluster/src/";
const lab = `${product}lab/`;
const testSupport = "tools/test-support/";

/** The files that each file imports, with the line of the import. */
export type Imports = ReadonlyMap<string, ReadonlyMap<string, number>>;

const specifier = /\b(?:from|import)\s*\(?\s*"(\.[^"]+)"/g;

/** The relative imports in a source text, by resolved path. */
export function importsOf(file: string, text: string): Map<string, number> {
  const found = new Map<string, number>();
  for (const { index, 1: path } of text.matchAll(specifier)) {
    const target = resolve(dirname(file), path!);
    if (!found.has(target)) found.set(target, text.slice(0, index).split("\n").length);
  }
  return found;
}

/** A shortest cycle through a file; undefined if there is none. */
function cycleThrough(start: string, imports: Imports): readonly string[] | undefined {
  const importedBy = new Map<string, string>();
  const next = [start];
  for (const file of next)
    for (const target of imports.get(file)?.keys() ?? []) {
      if (target === start) {
        const cycle = [file];
        while (cycle[0] !== start) cycle.unshift(importedBy.get(cycle[0]!)!);
        return cycle;
      }
      if (importedBy.has(target)) continue;
      importedBy.set(target, file);
      next.push(target);
    }
  return undefined;
}

/** Finds a shortest cycle for each file that is in a cycle. Skips files of cycles that were already found. */
export function findCycles(imports: Imports): readonly (readonly string[])[] {
  const cycles: (readonly string[])[] = [];
  for (const file of [...imports.keys()].sort())
    if (!cycles.some((cycle) => cycle.includes(file))) cycles.push(cycleThrough(file, imports) ?? []);
  return cycles.filter(({ length }) => length > 0);
}

const pathOf = (file: string): string => relative(root, file).replaceAll("\\", "/");

/** Finds files of the product that import the laboratory. */
function findLabImports(imports: Imports): readonly string[] {
  return [...imports].flatMap(([file, targets]) => {
    const from = pathOf(file);
    if (!from.startsWith(product) || from.startsWith(lab) || from === `${product}main.ts`) return [];
    const wrong = [...targets].filter(([target]) => pathOf(target).startsWith(lab));
    return wrong.map(([, line]) => `${from}:${line} must not import ${lab}`);
  });
}

/**
 * Finds wrong uses of the tools and of test code in a file, whose path is relative to the repository. An import by path hides a dependency from
 * pnpm and nx. Scripts that build are exempt: `tools/launch`, `tools/bundle` and `packages/coterie`.
 */
export function findToolImports(from: string, text: string): readonly string[] {
  const isPackage = /^packages\/(?!coterie\/)/.test(from);
  const isForbidden = (target: string): boolean =>
    isPackage
      ? /^tools\/(?!launch\/|bundle\/)/.test(target)
      : target.startsWith(testSupport) && !from.startsWith(testSupport);
  const found: string[] = [];
  for (const [file, line] of importsOf(resolve(root, from), text)) {
    const target = pathOf(file);
    const owner = /^(packages\/[^/]+\/([^/]+)\/)test\//.exec(target);
    if (isForbidden(target))
      found.push(`${from}:${line} imports a tool by its path: add it to devDependencies, and use its name`);
    else if (owner && !from.startsWith(owner[1]!))
      found.push(
        `${from}:${line} imports test code by its path: use @coterie/${owner[2]}/test/NAME for test/support/NAME.ts`,
      );
  }
  const testCode = /"(@coterie\/(?:test-support|[\w-]+\/test\/[^"]+))/.exec(text)?.[1];
  if (/^(apps|packages\/[^/]+)\/[^/]+\/src\//.test(from) && testCode)
    found.push(`${from} must not import ${testCode}, which is not published`);
  return found;
}

type Manifest = Pick<Project, "dependencies" | "devDependencies" | "peerDependencies">;

/** Finds imports of our packages' values that resolve in this repository, but not after an installation. */
function findDevelopmentImports(from: string, text: string, manifest: Manifest): readonly string[] {
  const declared = { ...manifest.dependencies, ...manifest.peerDependencies };
  return [...text.matchAll(/^import (?!type )[^;]* from "(@coterie\/[^"/]+)/gm)]
    .map((match) => match[1]!)
    .filter((name) => name in { ...manifest.devDependencies } && !(name in declared))
    .map((name) => `${from} imports ${name}: move it from devDependencies to dependencies`);
}

/** The manifest of the package whose source a file is. */
function manifestOf(from: string): Manifest {
  const folder = /^(packages\/[^/]+\/[^/]+)\/src\//.exec(from)?.[1];
  return folder ? JSON.parse(readFileSync(resolve(root, folder, "package.json"), "utf8")) : {};
}

if (import.meta.main) {
  const imports = new Map<string, Map<string, number>>();
  const wrongImports: string[] = [];
  for (const path of pathsToCheck(["apps", "packages", "tools"]))
    for (const file of sourceFiles(path, /\.[cm]?[jt]s$/)) {
      const text = readFileSync(file, "utf8");
      imports.set(file, importsOf(file, text));
      const from = pathOf(file);
      wrongImports.push(
        ...findToolImports(from, text),
        ...findDevelopmentImports(from, text, manifestOf(from)),
      );
    }
  const cycles = findCycles(imports).map((cycle) =>
    cycle
      .map((file, i) => `${relative(root, file)}:${imports.get(file)!.get(cycle[(i + 1) % cycle.length]!)}`)
      .join(" -> "),
  );
  const found = [...cycles.map((cycle) => `a cycle: ${cycle}`), ...findLabImports(imports), ...wrongImports];
  for (const line of found) console.error(`imports: ${line}`);
  console.log(found.length > 0 ? `imports: ${found.length} found` : "imports: ok");
  process.exitCode = found.length > 0 ? 1 : 0;
}
