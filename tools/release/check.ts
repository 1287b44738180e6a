// Checks that every published package works after `npm install`. Packs each one, checks its links, runs publint and attw,
// installs it into an empty folder, and runs the first example of its README there. For `coterie`, which depends on all
// packages, also loads each package with the oldest supported Node, and with two versions of a library.
// Compiles a program against the types of `@coterie/cluster` and `@coterie/client`.
//
//   node tools/release/check.ts [NAME...]      all packages, or only the named ones (`raft` or `@coterie/raft`)
//
// With --no-build, it uses the packages as they were last built.
// With --together, it only installs the packages into one project, and runs their examples there.
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { outputOf } from "../e2e/doc-examples/src/programs.ts";
import { runNode } from "../e2e/doc-examples/src/run.ts";
import { isInternal } from "../launch/projects.mjs";
import { run } from "./command.ts";
import { contentProblems } from "./contents.ts";
import { tryOldestNode } from "./engines.ts";
import { packagingProblems, typeProblems } from "./lint.ts";
import { tryMix } from "./mix.ts";
import { closure, entryNames, type Package, publishedPackages, workspace } from "./packages.ts";
import { inParallel } from "./parallel.ts";
import { type Example, firstExample, installedPackages } from "./readme.ts";
import { placeholderUrl, type Repository } from "./repository.ts";
import { build, pack } from "./tarballs.ts";
import { tryTypes } from "./types.ts";

const repository: Repository = { url: placeholderUrl, commit: "HEAD" };

const readmeOf = (of: Package): Promise<string> =>
  readFile(join(of.folder, "README.md"), "utf8").catch(() => {
    throw new Error("has no README.md: write one, or mark the package private until it is finished");
  });

/** Returns the packages that the README installs in addition to `of`: from this workspace (`own`), and from the registry. */
async function companions(
  of: Package,
  packages: readonly Package[],
): Promise<{ readonly own: readonly string[]; readonly others: readonly string[] }> {
  const named = installedPackages(await readmeOf(of).catch(() => ""));
  const known = packages.map((p) => p.manifest.name);
  return {
    own: known.filter((name) => name !== of.manifest.name && named.includes(name)),
    others: named.filter((name) => !known.includes(name)),
  };
}

/**
 * Installs the tarballs and their companions into an empty folder. Dependencies in this workspace are not on a registry yet, so
 * overrides replace them with tarballs.
 */
async function install(
  chosen: readonly Package[],
  packages: readonly Package[],
  tarballs: ReadonlyMap<string, string>,
  folder: string,
): Promise<void> {
  const added = await Promise.all(chosen.map((p) => companions(p, packages)));
  const direct = [...chosen.map((p) => p.manifest.name), ...added.flatMap(({ own }) => own)];
  const others = added.flatMap(({ others }) => others);
  const below = direct.flatMap((d) => closure(d, packages)).filter((d) => !direct.includes(d));
  const files = (names: readonly string[]) =>
    Object.fromEntries(names.map((d) => [d, `file:${tarballs.get(d)}`]));
  const manifest = {
    private: true,
    type: "module",
    dependencies: { ...files(direct), ...Object.fromEntries(others.map((other) => [other, "latest"])) },
    overrides: { ...files(below), ...Object.fromEntries(direct.map((d) => [d, `$${d}`])) },
  };
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, "package.json"), JSON.stringify(manifest));
  await run("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline"], { cwd: folder });
}

/** A package with only internal entries has nothing to show to users, but it must load. */
function importOf({ manifest }: Package): Example | undefined {
  if (!entryNames(manifest).every(isInternal)) return undefined;
  return { language: "js", code: `import "${manifest.name}/internal";` };
}

async function runExample(of: Package, folder: string): Promise<void> {
  const example = firstExample(await readmeOf(of)) ?? importOf(of);
  if (example === undefined)
    throw new Error("README.md has no ```ts or ```js example: add one that runs without changes");
  const file = `example.${example.language}`;
  await writeFile(join(folder, file), example.code);
  const withFixture = [join(workspace, "tools/e2e/doc-examples/src/child.ts"), join(folder, file)];
  const args = example.fixture === undefined ? [file] : [...withFixture, example.fixture];
  await runNode(process.execPath, args, {
    cwd: folder,
    env: {},
    output: outputOf(example),
    timeoutMs: 60_000,
  });
}

/** Each example gets its own folder in the shared project, because examples may write files. */
async function checkExample(of: Package, project: string): Promise<string[]> {
  const folder = join(project, basename(of.folder));
  await mkdir(folder);
  return runExample(of, folder).then(
    () => [],
    (error: Error) => [`${of.manifest.name}: README example: ${error.message}`],
  );
}

async function check(
  of: Package,
  packages: readonly Package[],
  tarballs: ReadonlyMap<string, string>,
  scratch: string,
): Promise<string[]> {
  const { name } = of.manifest;
  const tarball = tarballs.get(name)!;
  const folder = join(scratch, "installed", basename(of.folder));
  const failures: string[] = [];
  const attempt = async (step: string, action: () => Promise<unknown>): Promise<boolean> => {
    try {
      await action();
      return true;
    } catch (error) {
      failures.push(`${name}: ${step}: ${(error as Error).message}`);
      return false;
    }
  };
  const report = (step: string, find: () => Promise<string[]>): Promise<boolean> =>
    attempt(step, async () => {
      for (const problem of await find()) failures.push(`${name}: ${step}: ${problem}`);
    });
  await report("contents", () => contentProblems(tarball, repository, workspace));
  await report("publint", () => packagingProblems(tarball));
  await report("attw", () => typeProblems(tarball));
  const installed = await attempt("install", () => install([of], packages, tarballs, folder));
  if (installed) await attempt("README example", () => runExample(of, folder));
  if (installed && ["@coterie/client", "@coterie/cluster"].includes(name))
    await attempt("TypeScript", () => tryTypes(name, folder));
  // `coterie` depends on all other packages, so all packages are installed now.
  if (installed && name === "coterie") {
    await attempt("oldest Node", async () => failures.push(...(await tryOldestNode(packages, folder))));
    await attempt("two versions of @bufbuild/protobuf", () => tryMix(folder));
  }
  return failures;
}

const isNamed = (of: Package, name: string): boolean =>
  name === of.manifest.name || name === basename(of.folder);

async function main(): Promise<number> {
  const { values, positionals: wanted } = parseArgs({
    allowPositionals: true,
    options: { "no-build": { type: "boolean" }, together: { type: "boolean" } },
  });
  const packages = await publishedPackages(workspace);
  const chosen = packages.filter((p) => wanted.length === 0 || wanted.some((name) => isNamed(p, name)));
  const unknown = wanted.filter((name) => !packages.some((p) => isNamed(p, name)));
  if (unknown.length > 0)
    throw new Error(`no published package is named ${unknown.join(" or ")}: see packages/`);
  const installed = new Set<string>();
  for (const c of chosen)
    for (const name of [c.manifest.name, ...(await companions(c, packages)).own])
      for (const d of [name, ...closure(name, packages)]) installed.add(d);
  const needed = packages.filter((p) => installed.has(p.manifest.name));
  const scratch = await mkdtemp(join(tmpdir(), "coterie-pack-"));
  try {
    if (!values["no-build"]) await build(needed);
    const tarballs = new Map<string, string>();
    await inParallel(needed, async (p) => {
      tarballs.set(p.manifest.name, await pack(p, scratch, { repository }));
    });
    const project = join(scratch, "together");
    if (values.together) await install(chosen, packages, tarballs, project);
    let failed = 0;
    await inParallel(chosen, async (p) => {
      const failures = values.together
        ? await checkExample(p, project)
        : await check(p, packages, tarballs, scratch);
      console.log(`pack: ${p.manifest.name} ${failures.length === 0 ? "ok" : "FAILED"}`);
      for (const failure of failures) console.error(failure);
      if (failures.length > 0) failed++;
    });
    console.log(`pack: ${chosen.length - failed} of ${chosen.length} packages pack, install and run`);
    return failed;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

try {
  process.exitCode = (await main()) === 0 ? 0 : 1;
} catch (error) {
  console.error(`pack: ${(error as Error).message}`);
  process.exitCode = 1;
}
