// Checks that every protocol package has the same structure:
//
//   src/core/      pure: its files import neither src/node, nor the disk, nor Node.js modules
//   src/node/      runs the core on a host
//   src/options.ts src/errors.ts src/index.ts
//
// and that no two source files of a package have the same name. In all packages, checks that each file of test cases is run.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";

const packages = resolve(import.meta.dirname, "../../packages");

const needed = ["core", "node", "options.ts", "errors.ts", "index.ts"];
const impure = /from "(?:node:|@coterie\/storage|@coterie\/transport|(?:\.\.\/)+node\/)/;

function isProtocol(folder: string): boolean {
  const { nx } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return nx?.tags?.includes("layer:protocol") === true;
}

/** The source files, without generated ones. */
function sourcesOf(folder: string): string[] {
  return readdirSync(join(folder, "src"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts") && !file.startsWith("gen"))
    .sort();
}

function faultsOf(folder: string): string[] {
  const faults = needed
    .filter((name) => !existsSync(join(folder, "src", name)))
    .map((name) => `src/${name} is missing`);
  const places = new Map<string, string>();
  for (const file of sourcesOf(folder)) {
    const name = basename(file);
    const other = places.get(name);
    if (other !== undefined) faults.push(`src/${other} and src/${file} have the same name`);
    places.set(name, file);
    if (file.startsWith("core") && impure.test(readFileSync(join(folder, "src", file), "utf8")))
      faults.push(`src/${file} is part of the core, but its imports are not pure`);
  }
  return faults;
}

/** ava runs a file `*.cases.ts` only if another test file imports it. */
function unusedCasesOf(folder: string): string[] {
  const tests = join(folder, "test");
  if (!existsSync(tests)) return [];
  const files = readdirSync(tests, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith(".ts"),
  );
  const all = files.map((file) => readFileSync(join(tests, file), "utf8")).join("\n");
  return files
    .filter((file) => file.endsWith(".cases.ts") && !all.includes(`/${basename(file)}"`))
    .map((file) => `no test file imports test/${file}`);
}

let found = 0;
for (const name of readdirSync(packages).sort()) {
  const folder = join(packages, name);
  if (!existsSync(join(folder, "package.json"))) continue;
  for (const fault of [...(isProtocol(folder) ? faultsOf(folder) : []), ...unusedCasesOf(folder)]) {
    console.error(`shape: ${relative(resolve(packages, ".."), folder)}: ${fault}`);
    found++;
  }
}
console.log(found > 0 ? `shape: ${found} faults` : "shape: ok");
process.exitCode = found > 0 ? 1 : 0;
