// Compares the values in docs/reference/limits.md with the source. A comment after a value names a file and a constant:
//
//   1 GiB <!-- store/core/state-limits stateLimits.bytesMax -->      packages/services/store/src/core/state-limits.ts
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { packagePath, root } from "../launch/projects.mjs";

const page = "docs/reference/limits.md";
const units: Readonly<Record<string, number>> = {
  "": 1,
  characters: 1,
  bytes: 1,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  ms: 1,
  seconds: 1_000,
  minutes: 60_000,
  days: 86_400_000,
};

/** The value of an export, of a call such as `floorOf(1GiB)`, or of a private constant that is a product of numbers. */
async function constantOf(module: string, path: string): Promise<unknown> {
  const [name = "", ...inside] = `${module}.ts`.split("/");
  const file = packagePath(name, "src", ...inside);
  const [, callee, number, unit = ""] = /^(\w+)\((\d+)(\w*)\)$/.exec(path) ?? [];
  if (callee) return (await import(pathToFileURL(file).href))[callee](Number(number) * units[unit]!);
  const product = new RegExp(`^const ${path} = ([\\d_ *]+);`, "m").exec(readFileSync(file, "utf8"))?.[1];
  if (product !== undefined)
    return product.split("*").reduce((result, factor) => result * Number(factor.replaceAll("_", "")), 1);
  return path.split(".").reduce((value, key) => value?.[key], await import(pathToFileURL(file).href));
}

const problems: string[] = [];
const text = readFileSync(join(root, page), "utf8");
for (const [, number = "", unit = "", module = "", path = ""] of text.matchAll(
  /(?:(\d[\d,]*) (?:(\w+) )?)?<!-- (\S+) (\S+) -->/g,
)) {
  const actual = await constantOf(module, path);
  if (actual !== Number(number.replaceAll(",", "")) * (units[unit] ?? Number.NaN))
    problems.push(`${page} says ${number} ${unit}, but ${path} in ${module} is ${actual}`);
}
for (const [row] of text.matchAll(/^\|[^|\n]+\| *\d[^|<\n]*\|/gm))
  problems.push(`${page} does not name the constant of ${row}`);

for (const problem of problems) console.error(`limits: ${problem}`);
console.log(problems.length > 0 ? `limits: ${problems.length} problems` : "limits: ok");
process.exitCode = problems.length > 0 ? 1 : 0;
