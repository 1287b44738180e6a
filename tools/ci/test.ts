// Runs the linters, this folder's checks, the type checker and the tests. It ends with `N passed, N failed`.
import { execFileSync } from "node:child_process";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../launch/projects.mjs";
import { manifestOf, projectsWith } from "./runner/projects.ts";
import { Results } from "./runner/results.ts";
import { runTasks } from "./runner/run-tasks.ts";
import { isListedSkip } from "./runner/skips.ts";
import { runSlowSteps } from "./runner/slow-steps.ts";

const usage = `Usage: npm test -- [OPTION...]
       npm run test:affected -- [BASE] [OPTION...]
       .ci/run [OPTION...]

  -p, --projects A,B   runs only the tests of these projects, such as raft,queue
  --full               adds the slow tests, and runs each search to its end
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
    ...{ ci: flag, affected: flag, full: flag, verbose: flag, help: flag },
    ...{ "skip-nx-cache": flag, "no-repeats": flag, "listed-skips": flag },
    projects: { type: "string", short: "p" },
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
if (flags.projects && (flags.ci || flags.affected)) refuse("Only npm test accepts --projects.");

// The cache of the tests (`ava.config.js`). The tools use it too, because AVA starts once for each project.
process.env.NODE_COMPILE_CACHE = join(root, "node_modules/.cache/compiled");
process.env.TEST_DEPTH = flags.ci || flags.full ? "full" : "short";
if (flags.ci || flags["skip-nx-cache"]) process.env.NX_SKIP_NX_CACHE = "true";

const results = new Results({
  mayRepeat: !flags["no-repeats"],
  maySkip: flags["listed-skips"] ? isListedSkip : () => true,
  isVerbose: flags.verbose,
  print: console.log,
});
const targets = "--targets=lint,compile,manual,check";

/** Stops after the first stage that fails. */
async function runEverything(): Promise<void> {
  await Promise.all([
    runTasks(results, ["run-many", "--targets=generate,fill-compile-cache,lint,compile,manual"]),
    results.check("workflows", [".ci/check-workflows"]),
    results.check("changesets", ["node", "tools/ci/changesets.ts"]),
  ]);
  // This rule scans the whole workspace even for one file, so biome.json leaves it out.
  const rule = ["--config-path=tools/lint/workspace.json", "--only=nursery/noFloatingPromises"];
  await results.check("floating promises", ["biome", "lint", ...rule, "."]);
  if (!results.hasFailed) await results.check("programs", [".ci/install"], { onLine: console.log });
  if (!results.hasFailed)
    await runTasks(results, ["run-many", "--targets=check", "--excludeTaskDependencies"]);
  await results.repeatFailures();
  if (!results.hasFailed) await runSlowSteps(results);
  else console.log("\nA stage has failed, so the later stages have not run.");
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
  await runTasks(results, ["affected", `--base=${base}`, targets]);
  // The examples of all pages take minutes, so they belong to the trials.
  const pages = changed("--diff-filter=d").filter((file) => /^[^.].*\.md$/.test(file));
  if (pages.length === 0) return;
  await results.check("types of examples", ["node", "tools/doc-examples/src/main.ts", "--types", ...pages]);
  await results.check("examples", ["node", "tools/doc-examples/src/main.ts", "--parallel=2", ...pages]);
}

/** nx would ignore a misspelled name. */
function projectOf(given: string): string {
  const names = projectsWith("test").map((folder) => [manifestOf(folder).name, folder] as const);
  const found = names.find(([name, folder]) => [name, basename(name), folder].includes(given));
  return (
    found?.[0] ??
    refuse(
      `No project "${given}" has tests. Choose from ${names.map(([name]) => basename(name)).join(", ")}.`,
    )
  );
}

if (flags.ci) await runEverything();
else if (flags.affected) await runAffected(positionals[0]);
else if (flags.projects)
  await runTasks(results, [
    "run-many",
    "--targets=check",
    `--projects=${flags.projects.split(",").map(projectOf)}`,
  ]);
else await runTasks(results, ["run-many", targets]);
await results.repeatFailures();

const { text, hasPassed } = results.summary();
console.log(text);
process.exitCode = hasPassed ? 0 : 1;
