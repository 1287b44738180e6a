// Compares the exports of all published entry points, except `/internal`, with the lists in tools/release/exports.
//
//   node tools/ci/exports.ts
//   node tools/ci/exports.ts --write    updates the lists
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isInternal, root } from "../launch/projects.mjs";
import { publishedPackages } from "../release/packages.ts";
import { entrySources, exportedNames, type Names } from "./exported-names.ts";

/** The exports of each entry point. */
export type Surface = ReadonlyMap<string, Names>;

const lists = "tools/release/exports";
const command = "node tools/ci/exports.ts --write";

export function formatList(surface: Surface): string {
  const lines = [`# Generated: ${command}`];
  for (const entry of [...surface.keys()].sort()) {
    const names = [...surface.get(entry)!].map(
      ([name, kind]) => `  ${name}${kind === "type" ? " (type)" : ""}`,
    );
    lines.push("", entry, ...names.sort());
  }
  return `${lines.join("\n")}\n`;
}

export function parseList(text: string): Surface {
  const surface = new Map<string, Names>();
  let names: Names = new Map();
  for (const [, indent, name, type] of text.matchAll(/^( *)([^#\s]+)( \(type\))?/gm))
    if (indent) names.set(name!, type ? "type" : "value");
    else {
      names = new Map();
      surface.set(name!, names);
    }
  return surface;
}

/** What `one` offers and `other` does not. A class that is exported only as a type has lost its value. */
function onlyIn(one: Surface, other: Surface): string[] {
  return [...one].flatMap(([entry, names]) => {
    const others = other.get(entry);
    if (others === undefined) return [`the entry point ${entry}`];
    return [...names]
      .filter(([name, kind]) => others.get(name) !== kind && others.get(name) !== "value")
      .map(([name, kind]) => `the ${kind} ${name} of ${entry}`);
  });
}

export const compare = (listed: Surface, actual: Surface): { added: string[]; removed: string[] } => ({
  added: onlyIn(actual, listed),
  removed: onlyIn(listed, actual),
});

if (import.meta.main) {
  const folder = join(root, lists);
  const sources = entrySources(await publishedPackages(root));
  const actual: Surface = new Map(
    [...sources]
      .filter(([entry]) => !isInternal(entry))
      .map(([entry, file]) => [entry, exportedNames(file, sources)]),
  );
  const files = readdirSync(folder).filter((name) => name.endsWith(".txt"));
  const listed = parseList(files.map((name) => readFileSync(join(folder, name), "utf8")).join("\n"));
  const { added, removed } = compare(listed, actual);
  for (const line of added) console.error(`exports: added ${line}`);
  for (const line of removed) console.error(`exports: REMOVED ${line}`);
  if (process.argv.includes("--write")) {
    for (const name of files) rmSync(join(folder, name));
    for (const [name, entries] of Map.groupBy(actual, ([entry]) => entry.split("/")[1]))
      writeFileSync(join(folder, `${name}.txt`), formatList(new Map(entries)));
  } else if (added.length + removed.length > 0) {
    console.error(
      `exports: A name that only our packages need belongs in src/internal.ts. Removing a documented name needs a major release. If you mean this change, run: ${command}`,
    );
    process.exitCode = 1;
  }
  if (!process.exitCode) console.log("exports: ok");
}
