// Runs everything that must pass: lint, format, this folder's checks, types and all tests.
// It lists the skipped tests, and ends with `N passed, N failed`.

import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { stripVTControlCharacters } from "node:util";
import { spawn } from "cross-spawn";
import { endLeftovers, mark } from "./leftovers.ts";
import { root } from "./source-files.ts";

// The cache of the tests (`ava.config.js`). The tools use it too, because most of them start once for each project.
process.env.NODE_COMPILE_CACHE = join(root, "node_modules/.cache/compiled");

let passed = 0;
let failed = 0;
/** The tests that cannot run on this machine, as `project: title`. It is a set, because a project may run twice. */
const skipped = new Set<string>();
/** Failures other than tests. They are counted apart, because a second run of the tests does not repeat them. */
const failedSteps: string[] = [];

/** The output of each project without its passed tests. It is repeated at the end if the project fails. */
const output = new Map<string, string[]>();
const linesMax = 200;

/** The projects that failed according to nx. */
const failing = new Set<string>();

/** Reads a line of output. If it contains results of AVA, adds them to the totals. */
function count(text: string): void {
  const line = stripVTControlCharacters(text).trimEnd();
  const task = /^- (\S+):(?:test|typecheck)$/.exec(line)?.[1];
  if (task !== undefined) failing.add(task);
  const project = /^(@coterie\/[\w-]+):/.exec(line)?.[1];
  if (project !== undefined && !line.includes(" ✔ ")) {
    const lines = output.get(project) ?? [];
    output.set(project, lines);
    lines.push(line);
    if (lines.length > linesMax) lines.shift();
  }
  const skip = /^(.*?)\s*- \[skip\] (.*)$/.exec(line);
  if (skip) skipped.add(`${skip[1]} ${skip[2]}`.trim());
  const m =
    /(?:^|\s)(\d+) (?:tests? (passed|failed|remained pending after a timeout)|(uncaught exception|unhandled rejection)s?)$/.exec(
      line,
    );
  if (m?.[2] === "passed") passed += Number(m[1]);
  else if (m) failed += Number(m[1]);
}

interface Place {
  readonly cwd?: string;
  /** Printed before each line, like the project's name in the output of nx. */
  readonly prefix?: string;
  readonly env?: NodeJS.ProcessEnv;
}

/** A run without output for this long is stuck. It must be longer than the time limit of a test (`ava.config.js`). */
const silenceMs = 6 * 60_000;

function run(
  command: string,
  args: readonly string[],
  { cwd, prefix = "", env }: Place = {},
): Promise<number> {
  const child = spawn(command, args, {
    ...(cwd === undefined ? {} : { cwd }),
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...mark, NX_DAEMON: "false", FORCE_COLOR: "0", ...env },
  });
  // If the run is stuck, ends the processes that tests have left running. If it is stuck again, ends all processes.
  let silences = 0;
  const silence = setInterval(() => {
    for (const ended of endLeftovers({ all: ++silences > 1 }))
      console.log(`Was stuck, and has been killed: ${ended}`);
  }, silenceMs);
  const print = (line: string): void => {
    silences = 0;
    silence.refresh();
    process.stdout.write(`${prefix}${line}\n`);
    count(`${prefix}${line}`);
  };
  for (const input of [child.stdout!, child.stderr!]) createInterface({ input }).on("line", print);
  return new Promise((resolve) => {
    child.on("error", (error) => {
      clearInterval(silence);
      console.error(`${command}: ${error.message}`);
      resolve(1);
    });
    child.on("close", (code) => {
      clearInterval(silence);
      resolve(code ?? 1);
    });
  });
}

/** Runs a check that has no test runner. It counts as one test. */
async function step(command: string, args: readonly string[], place?: Place): Promise<void> {
  if ((await run(command, args, place)) === 0) passed++;
  else failedSteps.push([command, ...args.slice(0, 4)].join(" "));
}

async function lint(): Promise<void> {
  await step("biome", ["check", "--error-on-warnings", "."]);
  for (const check of ["layers", "shape", "imports", "words", "links", "error-page"])
    await step("node", [`tools/ci/${check}.ts`]);
}

const args = process.argv.slice(2);
const options = ["--outputStyle=stream", "--nxBail=false"];
/** Runs a target without the targets that it depends on, because they have run before. */
const only = (target: string): string[] => [
  "run-many",
  "-t",
  target,
  "--excludeTaskDependencies",
  ...options,
];

/** The projects that run more than `tsc -b` and the bundler to build. */
const assembled = ["coterie", "@coterie/zookeeper"];

/**
 * Compiles all projects and checks their types. One compiler for all of them takes less than half the time of one task for each,
 * because it starts once and reads shared declarations once.
 */
async function build(): Promise<void> {
  const projects = globSync("{packages,apps,tools}/*/package.json")
    .filter((file) => JSON.parse(readFileSync(file, "utf8")).scripts?.typecheck !== undefined)
    .map((file) => dirname(file));
  // More checkers would repeat each other's work, and the tests need the other cores. GOGC trades memory (1.4 GB) for
  // fewer garbage collections.
  await step("tsc", ["-b", "--checkers", "1", "--builders", "2", ...projects], { env: { GOGC: "400" } });
  await step("node", ["tools/bundle/main.ts", "--all"]);
  await step("nx", [...only("build"), `--projects=${assembled.join()}`]);
}

/** Runs tests. If the run fails without a failed test, such as after a type error, that counts as one failed test. */
async function tests(...parts: Parameters<typeof run>): Promise<boolean> {
  const before = failed;
  const isGreen = (await run(...parts)) === 0;
  if (!isGreen && failed === before) failed++;
  return isGreen;
}

/**
 * Runs projects that failed in the parallel run again, one at a time: many tests start real processes, and fail on a busy
 * machine. Projects that pass only then are flaky, and are listed at the end.
 */
async function retry(): Promise<void> {
  const projects = [...failing];
  if (projects.length === 0) return;
  const first = projects.map((project) => [project, output.get(project) ?? []] as const);
  failing.clear();
  output.clear();
  failed = 0;
  await tests("nx", [...only("test"), "--parallel=1", `--projects=${projects.join()}`]);
  for (const [project, lines] of first)
    if (!failing.has(project)) flaky.push(`${project} passed only when it ran alone:\n${lines.join("\n")}`);
}
const flaky: string[] = [];

if (args.length > 0) {
  await lint();
  await tests("nx", ["run-many", "-t", "typecheck", "test", ...options, ...args]);
} else {
  await step("nx", ["run-many", "-t", "generate", ...options]);
  await step("node", ["--conditions=@coterie/source", "tools/ci/compile-cache.ts"]);
  // The cluster's tests mostly wait for their processes, so everything else runs at the same time.
  const cluster = tests("ava", [], { cwd: "apps/cluster", prefix: "@coterie/demo: " });
  await lint();
  await build();
  // Three projects at a time keep the cores busy while some tests wait for real timeouts.
  await tests("nx", [...only("test"), "--parallel=3", "--exclude=@coterie/demo"]);
  if (!(await cluster)) failing.add("@coterie/demo");
  await retry();
}
// These checks import the packages, so they run after the tests, which generate code.
await step("node", ["--conditions=@coterie/source", "tools/ci/addons.ts"]);
await step("node", ["--conditions=@coterie/source", "tools/ci/option-tables.ts"]);
await step("node", ["--conditions=@coterie/source", "tools/ci/limits.ts"]);
const isFailure = /✘|◌|(failed|exceptions?|rejections?)$|error TS|Error:|\bterminate called|Aborted/;
if (failed > 0)
  for (const [project, lines] of output)
    if (lines.some((line) => isFailure.test(line))) console.log(`\n${project} failed:\n${lines.join("\n")}`);
for (const one of flaky) console.log(`\n${one}`);
for (const command of failedSteps) console.log(`\nFailed, see its output above: ${command}`);
failed += failedSteps.length;
console.log(`\n${skipped.size} skipped${skipped.size > 0 ? ":" : ""}`);
for (const title of [...skipped].sort()) console.log(`  ${title}`);
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
