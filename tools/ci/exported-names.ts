// Reads the exports of entry points from their sources. A parser is enough, because `verbatimModuleSyntax` makes each
// re-export say whether it is a type.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseSync } from "rolldown/utils";
import type { Package } from "../release/packages.ts";

/** A name that is both, such as a class, counts as a value. */
export type Names = Map<string, "value" | "type">;

/** The source file that Node loads for a target of `exports`. */
function sourceOf(target: unknown): string | undefined {
  if (typeof target === "string") return /(?<!\.d)\.ts$/.test(target) ? target : undefined;
  if (!target) return undefined;
  const conditions = target as Record<string, unknown>;
  return sourceOf(conditions["@coterie/source"] ?? conditions.node ?? conditions.default);
}

/** The source file of each entry point. The package `coterie` has none, because it only re-exports the others. */
export function entrySources(packages: readonly Package[]): Map<string, string> {
  const sources = new Map<string, string>();
  for (const { manifest, folder } of packages)
    for (const [path, target] of Object.entries(manifest.exports ?? {})) {
      if (manifest.name === "coterie" || path === "./package.json") continue;
      const [entry, source] = [manifest.name + path.slice(1), sourceOf(target)];
      if (source === undefined)
        throw new Error(`${entry} needs the condition "@coterie/source" in package.json.`);
      sources.set(entry, join(folder, source));
    }
  return sources;
}

export function exportedNames(file: string, sources: ReadonlyMap<string, string>): Names {
  const { module, errors } = parseSync(file, readFileSync(file, "utf8"));
  if (errors.length > 0) throw new Error(`${file}: ${errors[0]!.message}`);
  const follow = (from: string): Names => {
    const target = from.startsWith(".") ? join(dirname(file), from) : sources.get(from);
    if (target === undefined) throw new Error(`${file} exports all of ${from}: list the names instead.`);
    return exportedNames(target, sources);
  };
  const [own, starred]: [Names, Names] = [new Map(), new Map()];
  const add = (names: Names, name: string, isType: boolean): void => {
    if (names.get(name) !== "value") names.set(name, isType ? "type" : "value");
  };
  for (const entry of module.staticExports.flatMap(({ entries }) => entries)) {
    const { exportName, importName, moduleRequest, isType } = entry;
    const form: string = importName.kind;
    const prefix = form === "All" ? `${exportName.name}.` : "";
    if (form !== "AllButDefault") add(own, exportName.name ?? "default", isType);
    if (form === "All" || form === "AllButDefault")
      for (const [name, kind] of follow(moduleRequest!.value))
        if (prefix + name !== "default") add(starred, prefix + name, isType || kind === "type");
  }
  return new Map([...starred, ...own]);
}
