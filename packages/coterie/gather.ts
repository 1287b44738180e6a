// Adds every published package of the workspace to the dependencies of the package `coterie`.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { publishedPackages, workspace } from "../../tools/release/packages.ts";

const file = join(import.meta.dirname, "package.json");
const manifest = JSON.parse(readFileSync(file, "utf8"));
const others = Object.keys(manifest.dependencies).filter((name) => !name.startsWith("@coterie/"));
const ours = (await publishedPackages(workspace)).map((p) => p.manifest.name);
const names = [...others, ...ours.filter((name) => name !== manifest.name)].sort();
manifest.dependencies = Object.fromEntries(
  names.map((name) => [name, manifest.dependencies[name] ?? "workspace:^"]),
);
writeFileSync(file, `${JSON.stringify(manifest, null, 2)}\n`);
