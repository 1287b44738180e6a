// Runs the linters, this folder's checks, the type checker and the tests. It ends with `N passed, N failed`.
import { execFileSync } from "node:child_process";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { projectFolders, root } from "../launch/projects.mjs";
import { parts } from "./runner/parts.ts";
import { mainFilesOf, manifestOf, projectsWith, scriptOf, testFilesOf } from "./runner/projects.ts";
import { Results } from "./runner/results.ts";
import { runTasks, runTests } from "./runner/run-tasks.ts";
import { isListedSkip } from "./runner/skips.ts";
import { runTrials, trialsOf } from "./runner/trials.ts";

const usage = `Usage: npm test -- [OPTION...]
       npm run test:affected -- [BASE] [OPTION...]
       .ci/run [--all | --part A,B] [OPTION...]

Without options, npm test runs only the main test files of a project that has the script test:main.

  -p, --projects A,B   runs all quick tests of these projects, such as raft,queue
  --full               runs all files with their slow tests, and each search to its end
  --trials             adds the trials of the projects
  --all                runs all parts, and not only the gate
  --part A,B           runs these parts: ${[...parts.keys()].join(", ")}
  --verbose            prints all output
  --skip-nx-cache      uses no cached result
  --no-repeats         gives no failure a second attempt
  --listed-skips       fails on a skip that tools/ci/runner/skips.ts does not list`;

function refuse(reason: string): never {
  console.error(`${reason}\n\n${usage}`);
  process.exit(2);
}

function readArguments() {
  const flag = { type: "boolean", default: false } as const;
  const options = {
    ...{ ci: flag, all: flag, affected: flag, full: flag, trials: flag, verbose: flag, help: flag },
    ...{ "skip-nx-cache": flag, "no-repeats": flag, "listed-skips": flag },
    projects: { type: "string", short: "p", multiple: true },
    part: { type: "string", multiple: true },
  } as const;
  try {
    return parseArgs({ options, allowPositionals: process.argv.includes("--affected") });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

const { values: flags, positionals } = readArguments();
if (flags.help) {
  console.log(usage);
  process.exit();
}
if ((flags.projects || flags.trials) && (flags.ci || flags.affected))
  refuse("Only npm test accepts --projects and --trials, as in: npm test -- -p raft --full --trials");
if ((flags.all || flags.part) && !flags.ci) refuse("Only .ci/run accepts --all and --part.");
if (flags.all && flags.part) refuse("Choose either --all or --part.");
if (flags.full && flags.ci) refuse("For all tests at full depth, run .ci/run --all, or npm test -- --full.");

const namesIn = (lists: readonly string[]): string[] => [
  ...new Set(lists.flatMap((list) => list.split(","))),
];

// The cache of the tests (`ava.config.js`). The tools use it too, because AVA starts once for each project.
process.env.NODE_COMPILE_CACHE = join(root, "node_modules/.cache/compiled");
if (flags.ci || flags["skip-nx-cache"]) process.env.NX_SKIP_NX_CACHE = "true";

const results = new Results({
  mayRepeat: !flags["no-repeats"],
  maySkip: flags["listed-skips"] ? isListedSkip : () => true,
  isVerbose: flags.verbose,
  print: console.log,
});
const targets = "--targets=lint,compile,manual,check";
const depth = flags.full ? "full" : "short";
const isMainOnly = !(flags.ci || flags.affected || flags.projects || flags.full || flags.trials);
// `task.ts` reads this variable, and it is an input of nx's cache.
process.env.TEST_FILES = isMainOnly ? "main" : "all";

const build = (): Promise<void> => runTasks(results, ["run-many", "--targets=fill-compile-cache,compile"]);

async function lintAndBuild(): Promise<void> {
  await Promise.all([
    runTasks(results, ["run-many", "--targets=generate,fill-compile-cache,lint,compile,manual"]),
    results.check("workflows", [".ci/check-workflows"]),
    results.check("changesets", ["node", "tools/ci/changesets.ts"]),
  ]);
  // This rule scans the whole workspace even for one file, so biome.json leaves it out.
  const rule = ["--config-path=biome.workspace.json", "--only=nursery/noFloatingPromises"];
  await results.check("floating promises", ["biome", "lint", ...rule, "."]);
}

async function runParts(names: readonly string[]): Promise<void> {
  for (const name of names) if (!parts.has(name)) refuse(`There is no part "${name}".`);
  await (names.includes("gate") ? lintAndBuild() : build());
  if (results.hasFailed) return console.log("\nA check or the build has failed, so no tests have run.");
  await results.check("programs", [".ci/install"], { onLine: console.log, silenceMs: 20 * 60_000 });
  for (const name of names) {
    const start = performance.now();
    await parts.get(name)!(results);
    await results.repeatFailures();
    console.log(
      `The part ${name} took ${((performance.now() - start) / 60_000).toFixed(1)} min after the build.`,
    );
  }
}

function git(...args: string[]): string[] {
  try {
    return execFileSync("git", args, { encoding: "utf8", stdio: "pipe" }).split("\n").filter(Boolean);
  } catch (error) {
    return refuse((error as Error).message.trim());
  }
}

async function runAffected(given: string | undefined): Promise<void> {
  const base = given ?? (git("branch", "--remotes", "--list", "origin/main")[0]?.trim() || "main");
  const added = git("ls-files", "--others", "--exclude-standard");
  const changed = (...filter: string[]): string[] => [
    ...git("diff", "--name-only", ...filter, "--merge-base", base, "--"),
    ...added,
  ];
  if (changed().length === 0) {
    console.log(`Nothing has changed since ${base}.`);
    process.exit();
  }
  await runTasks(results, ["affected", `--base=${base}`, targets], depth);
  // The examples of all pages take minutes, so they belong to the trials.
  const pages = changed("--diff-filter=d").filter((file) => /^[^.].*\.md$/.test(file));
  if (pages.length === 0) return;
  await results.check("types of examples", [
    "node",
    "tools/e2e/doc-examples/src/main.ts",
    "--types",
    ...pages,
  ]);
  await results.check("examples", ["node", "tools/e2e/doc-examples/src/main.ts", "--parallel=2", ...pages]);
}

/** nx would ignore a misspelled name. */
function folderOf(given: string): string {
  const names = projectFolders()
    .filter((folder) => scriptOf(folder, "test") || (flags.trials && trialsOf(folder).length > 0))
    .map((folder) => [manifestOf(folder).name, folder] as const);
  const found = names.find(([name, folder]) => [name, basename(name), folder].includes(given));
  return (
    found?.[1] ??
    refuse(
      `No project "${given}" has tests. Choose from ${names.map(([name]) => basename(name)).join(", ")}.`,
    )
  );
}

async function runChosen(projects: readonly string[]): Promise<void> {
  await runTests(results, depth, projects);
  if (!flags.trials) return;
  if (projects.flatMap(trialsOf).length === 0) return console.log("These projects have no trials.");
  await build();
  await runTrials(results, projects);
}

function describeLeftOut(): string[] {
  const counts = (isMainOnly ? projectsWith("test:main") : []).map(
    (project) => testFilesOf(project).filter((file) => !mainFilesOf(project).includes(file)).length,
  );
  const files = counts.reduce((sum, count) => sum + count, 0);
  const isShort = flags.ci ? !flags.all && namesIn(flags.part ?? ["gate"]).includes("gate") : !flags.full;
  return [
    isMainOnly &&
      `This run left out all or part of ${files} test files in ${counts.length} projects. .ci/run runs them, and so does npm test -- -p NAME.`,
    isShort && "This run left out slow tests and long searches. .ci/run --all runs them, and the trials.",
  ].filter((line) => line !== false);
}

if (flags.ci) await runParts(namesIn(flags.part ?? (flags.all ? [...parts.keys()] : ["gate"])));
else if (flags.affected) await runAffected(positionals[0]);
else if (flags.projects) await runChosen(namesIn(flags.projects).map(folderOf));
else {
  await runTasks(results, ["run-many", targets], depth);
  if (flags.trials) await runTrials(results, projectFolders());
}
await results.repeatFailures();

const { text, hasPassed } = results.summary(describeLeftOut());
console.log(text);
process.exitCode = hasPassed ? 0 : 1;
