// Calls nx for `npm test` and `.ci/run`. It prints one line for each step, and ends with `N passed, N failed`.
import { globSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { projectFolders } from "../launch/projects.mjs";
import { attempt, type Report } from "./runner/attempt.ts";
import { parts } from "./runner/parts.ts";
import { isListedSkip } from "./runner/skips.ts";
import { summary } from "./runner/summary.ts";

const usage = `Usage: npm test -- [OPTION...]                     nx run-many -t lint typecheck test -c main
       npm run test:affected -- [BASE] [OPTION...]  nx affected -t lint typecheck test
       .ci/run [--all | --part A,B] [OPTION...]     the same if NX_BASE is set, and otherwise for all projects

  -p, --projects A,B   runs all quick tests of these projects, such as raft,queue
  --full               runs all files with their slow tests, and each search to its end
  --trials             adds the trials of the projects
  --all                runs all parts, and not only the gate
  --part A,B           runs these parts: ${Object.keys(parts).join(", ")}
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
if (flags.ci ? flags.projects || flags.trials || flags.full : flags.all || flags.part)
  refuse("Only .ci/run accepts --all and --part, and only npm test accepts --projects, --full and --trials.");
if (flags.affected && flags.projects) refuse("Choose either the affected projects or --projects.");
if (flags.all && flags.part) refuse("Choose either --all or --part.");

if (flags.ci || flags["skip-nx-cache"]) process.env.NX_SKIP_NX_CACHE = "true";
if (flags["no-repeats"]) process.env.TEST_REPEATS = "false";
if (positionals[0]) process.env.NX_BASE = positionals[0];
// Many tests wait for real timeouts, so there are more tasks than cores. AVA runs several files of a task at once.
process.env.NX_PARALLEL ??= `${Math.ceil(availableParallelism() / 2) + 2}`;

const scope = flags.affected || (flags.ci && process.env.NX_BASE) ? "affected" : "run-many";
const reports: Report[] = [];
const namesIn = (lists: readonly string[]): string[] => lists.flatMap((list) => list.split(","));

function show(line: string): void {
  const shown = flags.verbose ? line : /^\S+: ([✔✘] .*| +✘ .*)/.exec(line)?.[1];
  if (shown !== undefined) console.log(shown);
}

/** Resolves with whether all tasks have passed. */
async function nx(args: string, command: string = scope): Promise<boolean> {
  rmSync("out/reports", { recursive: true, force: true });
  const line = ["nx", command, ...args.split(" "), "--outputStyle=stream", "--nxBail=false"] as const;
  // A task notices by itself that its command is stuck.
  const whole = await attempt("nx", line, { onLine: show, silenceMs: 60 * 60_000 });
  const own = globSync("out/reports/**/*.json").flatMap((file): Report[] =>
    JSON.parse(readFileSync(file, "utf8")),
  );
  reports.push(...own);
  // A task can fail without a report.
  if (whole.exitCode !== 0 && own.every(({ failed }) => failed === 0))
    reports.push({ ...whole, passed: 0, failed: 1, skipped: [] });
  return whole.exitCode === 0;
}

async function runParts(names: readonly string[]): Promise<void> {
  for (const name of names) if (!Object.hasOwn(parts, name)) refuse(`There is no part "${name}".`);
  if (!(await nx(`-t ${names.includes("gate") ? "lint " : ""}typecheck fill-compile-cache`, "run-many")))
    return console.log("\nA check or the build has failed, so no tests have run.");
  reports.push(await attempt("programs", [".ci/install"], { onLine: console.log, silenceMs: 20 * 60_000 }));
  // Without the cache, nx would build again for each call.
  for (const name of names)
    for (const args of parts[name]!)
      await nx(`${args} --excludeTaskDependencies`, name === "gate" ? scope : "run-many");
}

/** nx would ignore a misspelled name. */
function projectOf(given: string): string {
  const names = projectFolders().map((folder): [string, string] => [
    JSON.parse(readFileSync(`${folder}/package.json`, "utf8")).name,
    folder,
  ]);
  const found = names.find(([name, folder]) => [name, basename(name), folder].includes(given));
  return (
    found?.[0] ??
    refuse(`There is no project "${given}". Choose from ${names.map(([name]) => basename(name)).join(", ")}.`)
  );
}

if (flags.ci) await runParts(namesIn(flags.part ?? (flags.all ? Object.keys(parts) : ["gate"])));
else {
  const chosen = flags.projects ? ` -p ${namesIn(flags.projects).map(projectOf)}` : "";
  const isMainOnly = !(flags.affected || chosen || flags.full || flags.trials);
  const configuration = flags.full ? " -c full" : isMainOnly ? " -c main" : "";
  await nx(`-t ${chosen ? "" : "lint typecheck "}test${configuration}${chosen}`);
  if (flags.trials) await nx(`-t trials backup generated${chosen}`);
  if (isMainOnly)
    console.log(
      "\nIn projects with a test file named main, this run left out the other files. .ci/run runs them.",
    );
}
if (!flags.full && !flags.all && !flags.part)
  console.log("This run left out slow tests and long searches. .ci/run --all runs them, and the trials.");

const { text, hasPassed } = summary(reports, flags["listed-skips"] ? isListedSkip : undefined);
console.log(text);
// Only `nx affected` may find nothing to test.
process.exitCode = hasPassed && (scope === "affected" || reports.length > 0) ? 0 : 1;
