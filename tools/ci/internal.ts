// Checks the use of `/internal` entry points, which any release may change. A package that imports one needs its exact version,
// and the pages for users do not mention them.
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { root } from "../launch/projects.mjs";
import { closure, type Package, publishedPackages } from "../release/packages.ts";
import { documentPaths, sourceFiles } from "./source-files.ts";

/** pnpm publishes this as the exact version, and changesets releases the package again whenever that version changes. */
const exact = "workspace:*";

/** The packages whose `/internal` a source text imports. */
export const internalImports = (text: string): string[] =>
  [...text.matchAll(/"(@coterie\/[\w-]+)\/internal["/]/g)].map(([, name]) => name!);

export function violations(
  packages: readonly Package[],
  importsOf: (one: Package) => readonly string[],
): string[] {
  // With exact versions, protocols of two releases would each install their own copy of these, with its own error classes.
  const hostPackages = ["@coterie/host", ...closure("@coterie/host", packages)];
  const protocols = new Set(
    packages
      .filter(({ folder }) => /(protocols|teaching)[\\/][\w-]+$/.test(folder))
      .flatMap(({ manifest: { name } }) => [name, ...closure(name, packages)]),
  );
  return packages.flatMap((one) => {
    const { name, dependencies, peerDependencies } = one.manifest;
    return [...new Set(importsOf(one))].flatMap((other) => {
      if (protocols.has(name) && !hostPackages.includes(name) && hostPackages.includes(other))
        return `${name} must not import ${other}/internal, because protocols of different releases share one host`;
      // Without a dependency, the build copies the code, as it does for @coterie/client.
      const range = dependencies?.[other] ?? peerDependencies?.[other] ?? exact;
      return range === exact
        ? []
        : `${name} imports ${other}/internal, so its package.json needs "${other}": "${exact}"`;
    });
  });
}

if (import.meta.main) {
  const found = violations(await publishedPackages(root), ({ manifest, folder }) => {
    // The package `coterie` contains the demo's command line.
    const sources = join(manifest.name === "coterie" ? join(root, "apps/cluster") : folder, "src");
    return [...sourceFiles(sources, /\.tsx?$/)].flatMap((file) =>
      internalImports(readFileSync(file, "utf8")),
    );
  });
  for (const path of documentPaths)
    for (const page of sourceFiles(join(root, path), /(?<!ARCHITECTURE|CONTRIBUTING|INTERNALS)\.md$/)) {
      const entry = /coterie\/[\w-]+\/internal\b/.exec(readFileSync(page, "utf8"));
      if (entry)
        found.push(`${relative(root, page)} is for users: describe ${entry[0]} in INTERNALS.md instead`);
    }
  for (const line of found) console.error(`internal: ${line}`);
  console.log(found.length > 0 ? `internal: ${found.length} violations` : "internal: ok");
  process.exitCode = found.length > 0 ? 1 : 0;
}
