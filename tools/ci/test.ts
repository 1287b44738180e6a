// Runs everything that must pass, the cheap checks first: lint, format, this folder's checks, types and all tests.
// It lists the skipped and the repeated tests, and ends with `N passed, N failed`.
//
//   node tools/ci/test.ts
//   node tools/ci/test.ts --ci                 adds the slow steps, and stops after the first stage that fails
//   node tools/ci/test.ts --affected [BASE]    tests only what the changes since BASE affect, and runs the changed pages' examples
//   node tools/ci/test.ts ARGUMENT...          leaves the choice of projects to `nx run-many`
//
// With --no-repeats, no failure gets a second attempt. With --listed-skips, a skip fails unless `runner/skips.ts` lists it.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { projectFolders, root } from "../launch/projects.mjs";
import { affectedBy, changedFiles, readProjects } from "./affected.ts";
import { placeOf, projectsWith } from "./runner/projects.ts";
import { Results } from "./runner/results.ts";
import { isListedSkip } from "./runner/skips.ts";
import { runSlowSteps } from "./runner/slow-steps.ts";

// The cache of the tests (`ava.config.js`). The tools use it too, because AVA starts once for each project.
process.env.NODE_COMPILE_CACHE = join(root, "node_modules/.cache/compiled");

const flags = ["--ci", "--no-repeats", "--listed-skips"];
const [isCi, forbidsRepeats, checksSkips] = flags.map((flag) => process.argv.includes(flag));
const args = process.argv.slice(2).filter((arg) => !flags.includes(arg));
if (isCi && args.length > 0) {
  console.error(`Unknown argument ${args[0]}. Usage: .ci/run [--no-repeats] [--listed-skips]`);
  process.exit(2);
}
const results = new Results({ mayRepeat: !forbidsRepeats, maySkip: checksSkips ? isListedSkip : () => true });
const changes = args[0] === "--affected" ? changedFiles(args[1]) : undefined;
const selected = changes ? affectedBy(changes, readProjects()) : new Set(projectFolders());
/** The changed files that still exist. */
const changed = changes?.filter((file) => existsSync(join(root, file)));

async function lint(): Promise<void> {
  const isPartial = changed?.length && !changed.includes("biome.json");
  const paths = isPartial ? ["--no-errors-on-unmatched", "--files-ignore-unknown=true", ...changed] : ["."];
  await results.check(["biome", "check", "--error-on-warnings", ...paths]);
  for (const check of ["layers", "shape", "imports", "exports", "internal", "words", "links", "error-page"])
    await results.check(["node", `tools/ci/${check}.ts`]);
}

/** These checks import the packages, so they need the generated code. */
async function checkPackages(): Promise<void> {
  for (const check of ["addons", "option-tables", "limits", "command-line"])
    await results.check(["node", "--conditions=@coterie/source", `tools/ci/${check}.ts`]);
}

/** `npm test` leaves the examples to the trials, because all of them together take minutes. */
async function checkExamples(pages: readonly string[]): Promise<void> {
  if (pages.length === 0) return;
  await results.check(["node", "tools/doc-examples/src/main.ts", "--types", ...pages]);
  await results.check(["node", "tools/doc-examples/src/main.ts", "--parallel=2", ...pages]);
}

const options = ["--outputStyle=stream", "--nxBail=false"];

/**
 * Compiles all projects and checks their types. One compiler for all of them takes less than half the time of one task for each,
 * because it starts once and reads shared declarations once.
 */
async function build(): Promise<void> {
  // More checkers would repeat each other's work, and the tests need the other cores. GOGC trades memory (1.4 GB) for
  // fewer garbage collections.
  await results.check(["tsc", "-b", "--checkers", "1", "--builders", "2", ...projectsWith("typecheck")], {
    env: { GOGC: "400" },
  });
  await results.check(["node", "tools/bundle/main.ts", "--all"]);
  // These three projects run more than `tsc -b` and the bundler to build.
  await results.check(["node", "tools/bundle/client.ts"]);
  await results.check(["node", "bundle.ts"], placeOf("packages/servers/zookeeper"));
  await results.check(["node", "build.ts"], placeOf("packages/coterie"));
}

async function testProject(project: string): Promise<void> {
  if (selected.has(project)) await results.tests(project, [], placeOf(project));
}

/** This project mostly waits for its processes, so it runs beside everything else. */
const cluster = "apps/cluster";
/** These projects need no build, so they run beside the compiler. */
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

async function checkSources(): Promise<void> {
  await results.check(["nx", "run-many", "-t", "generate", ...options]);
  const fillCache = ["--import=./tools/ci/resolve-sources.mjs", "tools/ci/compile-cache.ts"];
  await Promise.all([
    lint(),
    !changes && results.check(["node", "--conditions=@coterie/source", ...fillCache]),
    isCi && results.check([".ci/check-workflows"]),
  ]);
}

async function buildAndTest(): Promise<void> {
  const early = testProject(cluster);
  const firstLane = (async () => {
    for (const project of unbuilt) await testProject(project);
  })();
  await build();
  await Promise.all([early, checkPackages(), testOthers(firstLane)]);
  await checkExamples(changed?.filter((file) => /^[^.].*\.md$/.test(file)) ?? []);
  await results.repeatFailures();
}

if (changes) {
  const names = selected.size > 0 ? [...selected].join(", ") : "no project";
  console.log(`Changed files: ${changes.length}. They affect ${names}.`);
  if (changes.length === 0) process.exit();
}
if (isCi) {
  await checkSources();
  if (!results.hasFailed) await results.check([".ci/install"]);
  if (!results.hasFailed) await buildAndTest();
  if (!results.hasFailed) await runSlowSteps(results);
  else console.log("\nA stage has failed, so the later stages have not run.");
} else if (args.length > 0 && !changes) {
  await lint();
  await results.check(["nx", "run-many", "-t", "typecheck", "test", ...options, ...args]);
  await checkPackages();
} else {
  await checkSources();
  await buildAndTest();
}

const { text, hasPassed } = results.summary();
console.log(text);
process.exitCode = hasPassed ? 0 : 1;
