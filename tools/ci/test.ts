// Runs everything that must pass: lint, format, this folder's checks, types and all tests.
// It lists the skipped tests, and ends with `N passed, N failed`.
//
//   node tools/ci/test.ts
//   node tools/ci/test.ts --affected [BASE]    tests only what the changes since BASE affect, and runs the changed pages' examples
//   node tools/ci/test.ts ARGUMENT...          leaves the choice of projects to `nx run-many`

import { existsSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { spawn } from "cross-spawn";
import { projectFolders, root } from "../launch/projects.mjs";
import { affectedBy, changedFiles, readProjects } from "./affected.ts";
import { endLeftovers, mark } from "./leftovers.ts";
import { Tally } from "./tally.ts";

// The cache of the tests (`ava.config.js`). The tools use it too, because AVA starts once for each project.
process.env.NODE_COMPILE_CACHE = join(root, "node_modules/.cache/compiled");

const args = process.argv.slice(2);
const changes = args[0] === "--affected" ? changedFiles(args[1]) : undefined;
const selected = changes ? affectedBy(changes, readProjects()) : new Set(projectFolders());
/** The changed files that still exist. */
const changed = changes?.filter((file) => existsSync(join(root, file)));

interface Place {
  readonly cwd?: string;
  /** Printed before each line, like the project's name in the output of nx. */
  readonly prefix?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Gets each line. */
  readonly tally?: Tally;
}

/** A run without output for this long is stuck. It must be longer than the time limit of a test (`ava.config.js`). */
const silenceMs = 6 * 60_000;

function run(
  command: string,
  args: readonly string[],
  { cwd, prefix = "", env, tally }: Place = {},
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
    tally?.read(`${prefix}${line}`);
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

let passedSteps = 0;
const failedSteps: string[] = [];

/** Runs a check that has no test runner. It counts as one test. */
async function step(command: string, args: readonly string[], place?: Place): Promise<void> {
  if ((await run(command, args, place)) === 0) passedSteps++;
  else failedSteps.push([command, ...args.slice(0, 4)].join(" "));
}

async function lint(): Promise<void> {
  const isPartial = changed?.length && !changed.includes("biome.json");
  const paths = isPartial ? ["--no-errors-on-unmatched", "--files-ignore-unknown=true", ...changed] : ["."];
  await step("biome", ["check", "--error-on-warnings", ...paths]);
  for (const check of ["layers", "shape", "imports", "words", "links", "error-page"])
    await step("node", [`tools/ci/${check}.ts`]);
}

/** These checks import the packages, so they need the generated code. */
async function checkPackages(): Promise<void> {
  for (const check of ["addons", "option-tables", "limits"])
    await step("node", ["--conditions=@coterie/source", `tools/ci/${check}.ts`]);
}

/** `npm test` leaves the examples to the trials, because all of them together take minutes. */
async function checkExamples(pages: readonly string[]): Promise<void> {
  if (pages.length === 0) return;
  await step("node", ["tools/doc-examples/src/main.ts", "--types", ...pages]);
  await step("node", ["tools/doc-examples/src/main.ts", "--parallel=2", ...pages]);
}

/** The folders of the projects that have a script. */
const projectsWith = (script: string): string[] =>
  projectFolders().filter(
    (folder) => JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")).scripts?.[script],
  );

const options = ["--outputStyle=stream", "--nxBail=false"];

/**
 * Compiles all projects and checks their types. One compiler for all of them takes less than half the time of one task for each,
 * because it starts once and reads shared declarations once.
 */
async function build(): Promise<void> {
  // More checkers would repeat each other's work, and the tests need the other cores. GOGC trades memory (1.4 GB) for
  // fewer garbage collections.
  await step("tsc", ["-b", "--checkers", "1", "--builders", "2", ...projectsWith("typecheck")], {
    env: { GOGC: "400" },
  });
  await step("node", ["tools/bundle/main.ts", "--all"]);
  // These three projects run more than `tsc -b` and the bundler to build.
  await step("node", ["tools/bundle/client.ts"]);
  await step("node", ["bundle.ts"], placeOf("packages/servers/zookeeper"));
  await step("node", ["build.ts"], placeOf("packages/coterie"));
}

/** Runs a command as the project's script would, but saves the start of nx and pnpm. */
const placeOf = (project: string): Place => ({
  cwd: project,
  prefix: `${project}: `,
  env: { PATH: `${join(root, project, "node_modules/.bin")}${delimiter}${process.env.PATH}` },
});

/** The last result of each project. */
const results = new Map<string, Tally>();
const seconds = new Map<string, number>();

/** Runs tests. If the run fails without a failed test, such as after a type error, that counts as one failed test. */
async function tests(name: string, command: string, args: readonly string[], place?: Place): Promise<void> {
  const tally = new Tally();
  const start = performance.now();
  if ((await run(command, args, { ...place, tally })) !== 0) tally.failed ||= 1;
  results.set(name, tally);
  seconds.set(name, Math.round((performance.now() - start) / 1_000));
}

async function testProject(project: string): Promise<void> {
  if (selected.has(project)) await tests(project, "ava", [], placeOf(project));
}

/** This project mostly waits for its processes, so it runs beside everything else. */
const cluster = "apps/cluster";
/** These projects need no build, so they run beside the linter and the compiler. */
const unbuilt = ["packages/protocols/crdt", "packages/protocols/dht", "packages/protocols/hashing"];
/** Long projects start first, so that short ones keep the cores busy at the end. Busy and waiting ones take turns. */
const longest = [
  "packages/foundation/transport",
  "packages/services/cluster",
  "packages/protocols/raft",
  "packages/services/objects",
  "packages/protocols/commit",
  "packages/servers/broker",
  "packages/services/store",
  "packages/servers/etcd",
  "packages/documents/crdt-sync",
  "packages/servers/zookeeper",
  "packages/services/coordination",
  "packages/protocols/gossip",
  "packages/services/ledger",
  "packages/services/tasks",
  "packages/services/outbox",
  "tools/simulate",
];

/** Three projects at a time keep the cores busy while some tests wait for real timeouts. */
async function testOthers(busyLane: Promise<void>): Promise<void> {
  const all = [...new Set([...longest, ...projectsWith("test")])];
  const others = all.filter((project) => ![cluster, ...unbuilt].includes(project)).values();
  const lane = async (): Promise<void> => {
    for (const project of others) await testProject(project);
  };
  await Promise.all([lane(), lane(), busyLane.then(lane)]);
}

/**
 * Runs projects that failed in the parallel run again, one at a time: many tests start real processes, and fail on a busy
 * machine. Returns the first output of the projects that pass only then.
 */
async function retry(): Promise<string[]> {
  const flaky: string[] = [];
  for (const [project, { failed, lines }] of [...results]) {
    if (failed === 0) continue;
    await testProject(project);
    if (results.get(project)!.failed === 0)
      flaky.push(`${project} passed only when it ran alone:\n${lines.join("\n")}`);
  }
  return flaky;
}

if (changes) {
  const names = selected.size > 0 ? [...selected].join(", ") : "no project";
  console.log(`Changed files: ${changes.length}. They affect ${names}.`);
  if (changes.length === 0) process.exit();
}
if (args.length > 0 && !changes) {
  await lint();
  await tests("nx", "nx", ["run-many", "-t", "typecheck", "test", ...options, ...args]);
  await checkPackages();
} else {
  await step("nx", ["run-many", "-t", "generate", ...options]);
  const fillCache = ["--import=./tools/ci/resolve-sources.mjs", "tools/ci/compile-cache.ts"];
  const cached = changes ? Promise.resolve() : step("node", ["--conditions=@coterie/source", ...fillCache]);
  const early = cached.then(() => testProject(cluster));
  const firstLane = cached.then(async () => {
    for (const project of unbuilt) await testProject(project);
  });
  await lint();
  await build();
  await Promise.all([early, checkPackages(), testOthers(firstLane)]);
  await checkExamples(changed?.filter((file) => /^[^.].*\.md$/.test(file)) ?? []);
  const slowest = [...seconds].sort(([, a], [, b]) => b - a).slice(0, 20);
  if (slowest.length > 0)
    console.log(`\nThe slowest projects: ${slowest.map(([project, s]) => `${project} ${s} s`).join(", ")}`);
  for (const one of await retry()) console.log(`\n${one}`);
}

let [passed, failed] = [passedSteps, failedSteps.length];
for (const [project, tally] of results) {
  passed += tally.passed;
  failed += tally.failed;
  if (tally.failed > 0) console.log(`\n${project} failed:\n${tally.lines.join("\n")}`);
}
for (const command of failedSteps) console.log(`\nFailed, see its output above: ${command}`);
const skipped = [...results.values()].flatMap((tally) => tally.skipped).sort();
console.log(`\n${skipped.length} skipped${skipped.length > 0 ? ":" : ""}`);
for (const title of skipped) console.log(`  ${title}`);
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
