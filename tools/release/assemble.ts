// Copies all built packages into one self-contained folder, for installations from git. In this folder, the packages import
// each other by relative paths, so that any package manager can install it.
//
//   node tools/release/assemble.ts FOLDER
import { existsSync } from "node:fs";
import { cp, glob, readdir, readFile, writeFile } from "node:fs/promises";
import { basename, join, posix, relative, resolve, sep } from "node:path";
import { groups, isInternal } from "../launch/projects.mjs";
import { type Package, publishedPackages, workspace } from "./packages.ts";

/** Maps the import name of each scoped package's entries to its path in the folder, under a condition of `exports`. */
function entries(packages: readonly Package[], condition: "node" | "default"): Map<string, string> {
  const found = new Map<string, string>();
  for (const { manifest, folder } of packages) {
    if (!manifest.name.startsWith("@")) continue;
    for (const [entry, target] of Object.entries(manifest.exports ?? {}))
      if (typeof target === "object" && target?.default !== undefined)
        found.set(
          manifest.name + entry.slice(1),
          posix.join(
            "packages",
            basename(folder),
            (target[condition] ?? target.default).replace(/^\.\/dist\//, ""),
          ),
        );
  }
  return found;
}

/** Replaces imports of the project's packages with paths relative to `file`. */
export function byPath(code: string, file: string, places: ReadonlyMap<string, string>): string {
  return code.replaceAll(
    /(\b(?:from|import)\s*\(?\s*)"(@coterie\/[^"]+)"/g,
    (_, before: string, name: string) => {
      const place = places.get(name);
      if (place === undefined) throw new Error(`${file} imports ${name}, which no published package exports`);
      return `${before}"${pathFrom(file, place)}"`;
    },
  );
}

function pathFrom(file: string, place: string): string {
  const path = posix.relative(posix.dirname(file), place);
  return path.startsWith(".") ? path : `./${path}`;
}

/** Lets `import.meta.resolve` find the project's packages. The command line serves some of them to its page. */
function resolvingByPath(code: string, file: string, places: ReadonlyMap<string, string>): string {
  const paths = JSON.stringify(
    Object.fromEntries([...places].map(([name, place]) => [name, pathFrom(file, place)])),
  );
  return code.replaceAll("import.meta.resolve(", `((name) => import.meta.resolve(${paths}[name] ?? name))(`);
}

/** In the assembled folder, all packages are side by side: the link `../../protocols/raft` becomes `../raft`. */
export const withoutGroups = (markdown: string): string =>
  markdown.replaceAll(new RegExp(String.raw`(?<=\]\((?:\.\./)+)\.\./(?:${groups.join("|")})/`, "g"), "");

export async function assemble(into: string): Promise<void> {
  const packages = await publishedPackages(workspace);
  for (const { manifest, folder } of packages)
    await cp(
      join(folder, "dist"),
      manifest.name.startsWith("@") ? join(into, "packages", basename(folder)) : into,
      { recursive: true, filter: (source) => !/\.(map|tsbuildinfo)$/.test(source) },
    );
  // Node and bundlers look up imports such as "#dom" in the nearest package.json.
  for (const { manifest, folder } of packages)
    if (manifest.imports)
      await writeFile(
        join(into, "packages", basename(folder), "package.json"),
        JSON.stringify({ type: "module", imports: manifest.imports }).replaceAll('"./dist/', '"./'),
      );
  const files = entries(packages, "default");
  const bundles = entries(packages, "node");
  // `coterie/NAME` leads to the bundle in Node, and to the files of tsc elsewhere, like `@coterie/NAME`.
  for (const name of bundles.keys()) {
    if (isInternal(name)) continue;
    const entry = join(into, name.slice("@coterie/".length));
    await cp(`${entry}.js`, `${entry}.bundle.js`);
  }
  // A browser finds the packages by the page's import map, so the page stays as it is. Node imports its modules from a copy.
  await cp(join(into, "cli/lab/page"), join(into, "cli/lab/page-for-node"), { recursive: true });
  for (const entry of await readdir(into, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    const code = (await readFile(path, "utf8")).replace(/^\/\/# sourceMappingURL=.*\n?/m, "");
    const file = relative(into, path).replaceAll(sep, "/");
    if (file.startsWith("cli/lab/page/")) continue;
    const isCommandLine = file.startsWith("cli/");
    const linked = byPath(code, file, isCommandLine || file.endsWith(".bundle.js") ? bundles : files);
    const withCopy = (): string => linked.replaceAll(/(?<=from "[./]+(?:lab\/)?)page\//g, "page-for-node/");
    await writeFile(path, isCommandLine ? resolvingByPath(withCopy(), file, bundles) : linked);
  }
  // The page of `coterie start` links to these documents.
  for (const { manifest, folder } of packages)
    for (const name of ["README.md", "INTERNALS.md", "docs"])
      if (manifest.name.startsWith("@") && existsSync(join(folder, name)))
        await cp(join(folder, name), join(into, "packages", basename(folder), name), { recursive: true });
  for await (const page of glob("packages/**/*.md", { cwd: into }))
    await writeFile(join(into, page), withoutGroups(await readFile(join(into, page), "utf8")));
}

if (import.meta.main) await assemble(resolve(process.argv[2] ?? join(workspace, "dist")));
