// Checks that every protocol package has the same structure:
//
//   src/core/      pure: its files import neither src/node, nor the disk, nor Node.js modules
//   src/node/      runs the core on a host
//   src/options.ts src/errors.ts src/index.ts
//
// and that no two source files of such a package have the same name. In all projects, checks that `src/core` is pure, that
// each test is run, and that the type checker sees each test of types.
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { projectFolders, root } from "../launch/projects.mjs";

const needed = ["core", "node", "options.ts", "errors.ts", "index.ts"];
const impure = /from "(?:node:|@coterie\/storage|@coterie\/transport|(?:\.\.\/)+node\/)/;
/** These files import only an error class, or the cryptography or compression of Node.js, which only compute. */
const excused = [
  "log-engine/src/core/recovery.ts",
  "broker/src/core/routing/hash-ring.ts",
  "store/src/core/encoding/packed-transaction.ts",
  "ledger/src/core/merkle/hashes.ts",
  "ledger/src/core/signatures/keys.ts",
];
/** These packages have no core and no node: they run nothing on a host, or only compose other protocols. */
const libraries = ["clocks", "crdt", "hashing", "stack"];

const manifestOf = (folder: string) => JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));

const isProtocol = (project: string): boolean =>
  /^packages\/(protocols|teaching)\//.test(project) && !libraries.includes(basename(project));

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
  }
  return faults;
}

const impureFilesOf = (project: string): string[] =>
  globSync("src/core/**/*.ts", { cwd: join(root, project) })
    .map((file) => file.replaceAll("\\", "/"))
    .filter((file) => !excused.includes(`${basename(project)}/${file}`))
    .filter((file) => impure.test(readFileSync(join(root, project, file), "utf8")))
    .map((file) => `${file} is part of the core, but its imports are not pure`);

/** Finds tests that nothing runs or checks. */
function testFaultsOf(folder: string): string[] {
  const files = globSync("test/**/*.{ts,tsx}", { cwd: folder }).sort();
  const texts = files.map((file) => readFileSync(join(folder, file), "utf8"));
  const all = texts.join("\n");
  const configs = globSync("tsconfig*.json", { cwd: folder }).map((file) =>
    readFileSync(join(folder, file), "utf8"),
  );
  return files.flatMap((file, i) => {
    const isOfTypes = file.endsWith(".types.ts");
    // ava runs such a file only if another test file imports it.
    const hasCases = file.endsWith(".cases.ts") || (isOfTypes && texts[i]!.includes('from "ava"'));
    if (hasCases && !all.includes(`/${basename(file)}"`)) return [`no test file imports ${file}`];
    if (
      file.endsWith(".trial.ts") &&
      !Object.values(manifestOf(folder).scripts ?? {})
        .join()
        .includes(basename(file))
    )
      return [`no script, such as "trials", runs ${file}`];
    if (isOfTypes && !configs.some((config) => config.includes("test/**/*.types.ts")))
      return [`no tsconfig file includes ${file}: add "test/**/*.types.ts" to one`];
    if (!isOfTypes && /^\s*\/\/ @ts-/m.test(texts[i]!))
      return [`${file} has a @ts- comment, but only tests named *.types.ts are type-checked`];
    return [];
  });
}

let found = 0;
for (const project of projectFolders()) {
  const folder = join(root, project);
  for (const fault of [
    ...(isProtocol(project) ? faultsOf(folder) : []),
    ...impureFilesOf(project),
    ...testFaultsOf(folder),
  ]) {
    console.error(`shape: ${project}: ${fault}`);
    found++;
  }
}
console.log(found > 0 ? `shape: ${found} faults` : "shape: ok");
process.exitCode = found > 0 ? 1 : 0;
