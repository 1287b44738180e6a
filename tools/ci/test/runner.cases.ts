import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { projectFolders } from "../../launch/projects.mjs";
import { failedFiles } from "../runner/failed-files.ts";
import { parts, tagsOf } from "../runner/parts.ts";
import { isListedSkip } from "../runner/skips.ts";
import { Steps } from "../runner/steps.ts";
import { summary } from "../runner/summary.ts";
import { cutMark, Tally } from "../runner/tally.ts";
import { failedPackages, failedPlatformChecks } from "../runner/workspace-tasks.ts";

const url = (specifier) => JSON.stringify(import.meta.resolve(specifier));
const preamble = `
  import { appendFileSync, readFileSync } from "node:fs";
  import test from ${url("ava")};
  import { depth, needs } from ${url("@coterie/test-support")};
  function isRepeat(name) {
    appendFileSync("runs", name + "\\n");
    return readFileSync("runs", "utf8").split("\\n").filter((line) => line === name).length > 1;
  }
  const failsOnce = (title) => test(title, (t) => t.true(isRepeat(title)));
`;
const lenient = { mayRepeat: true, print() {} };

/** Runs a project with these test files. `twice` names what has run twice. */
async function runProject(t, files, rules = {}, env = {}) {
  const cwd = temporaryFolder(t);
  mkdirSync(join(cwd, "test/a"), { recursive: true });
  writeFileSync(join(cwd, "package.json"), '{ "type": "module" }');
  writeFileSync(join(cwd, "ava.config.js"), `export { default } from ${url("../../../ava.config.js")};`);
  for (const [name, code] of Object.entries(files))
    writeFileSync(join(cwd, `test/${name}.test.ts`), preamble + code);
  const steps = new Steps({ ...lenient, ...rules });
  const args = Object.keys(files).map((name) => `test/${name}.test.ts`);
  await steps.tests("tiny", args, { cwd, env });
  const runs = readFileSync(join(cwd, "runs"), "utf8").trim().split("\n");
  return {
    ...summary(steps.reports, rules.maySkip),
    twice: runs.filter((name, i) => runs.indexOf(name) < i).sort(),
  };
}

test("each failed file runs once more, unless it is a simulation [slow]", async (t) => {
  const { text, hasPassed, twice } = await runProject(t, {
    a: `failsOnce("test"); test("neighbor", (t) => t.truthy([isRepeat("neighbor")]));`,
    "a/passes": `test("passes", (t) => t.false(isRepeat("passes")));`,
    hook: `test.after((t) => t.true(isRepeat("hook"))); test("a", (t) => t.pass());`,
    stray: `test("a", (t) => { if (!isRepeat("stray")) Promise.reject(new Error("stray")); t.pass(); });`,
    crash: `if (!isRepeat("crash")) process.kill(process.pid, "SIGKILL"); test("a", (t) => t.pass());`,
    "nodes.simulation": `failsOnce("simulation");`,
  });
  t.deepEqual(twice, ["crash", "hook", "neighbor", "stray", "test"]);
  t.regex(text, /\n4 repeated:\n( {2}tiny: test.*\(the repeat passed\)\n){4}6 passed, 1 failed$/);
  t.false(hasPassed);
});

test("a failure that names no file is final, and so is a run that AVA has not finished", (t) => {
  const files = ["test/a.test.ts", "test/b.test.ts"];
  const output = [
    "  ✘ Timed out while running tests",
    "  2 tests were pending in test/b.test.ts",
    "  ✘ Internal error",
  ];
  for (const part of [output, [cutMark, ...output, "  ─"]]) t.deepEqual(failedFiles(files, part), []);
  t.like(failedFiles(files, [...output, "  ─"]), [
    { file: "test/b.test.ts" },
    { file: undefined, failed: 1 },
  ]);
});

test("every kind of failure counts, but neither a title nor a skip does", (t) => {
  const tally = new Tally();
  for (const line of ["  ✔ a title may end with 7 tests failed", "  - [skip] a › b"]) tally.read(line);
  for (const kind of ["tests failed", "tests remained pending after a timeout"]) tally.read(`  2 ${kind}`);
  for (const kind of ["uncaught exceptions", "unhandled rejections"])
    tally.read(`\u001b[31m2 ${kind}\u001b[39m`);
  t.like(tally, { passed: 1, failed: 8, skipped: ["a › b"] });
});

test("strict rules repeat nothing, and fail on a skip that is not listed [slow]", async (t) => {
  const { text, twice } = await runProject(
    t,
    { a: `failsOnce("timer"); test.skip("listed", () => {}); test.skip("other", () => {});` },
    { mayRepeat: false, maySkip: (title) => title === "tiny: listed" },
  );
  t.deepEqual(twice, []);
  t.regex(text, /does not list this skip: tiny: other\n0 repeated\n0 passed, 2 failed$/);
  t.true(isListedSkip("apps/notes: it types [needs Firefox]"));
  t.false(isListedSkip("apps/notes: it types [needs Chromium]"));
});

test("a short run prints one line for a project, and ends with its skips", async (t) => {
  const a = `
    test("search of " + depth(100), (t) => t.false(isRepeat("search")));
    test("sweep [slow]", (t) => t.fail("the sweep has run"));
    for (const title of ["b", "c"]) needs("etcd", false, test)(title, (t) => t.fail());`;
  const lines = [];
  const print = (line) => lines.push(line);
  const short = await runProject(t, { a }, { print }, { TEST_DEPTH: "short" });
  t.regex(lines.filter((line) => line.startsWith("✔")).join("\n"), /^✔ tiny: 1 passed, 2 skipped \(\d+ s\)$/);
  t.regex(short.text, /\n2 skipped:\n {2}2 without etcd\n/);
  const full = await runProject(t, { a }, { print, mayRepeat: false }, { TEST_DEPTH: "full" });
  t.regex(lines.join("\n"), /✔ search of 100/);
  t.regex(full.text, /the sweep has run.*\n1 passed, 1 failed$/s);
});

test.runIf(getPriority() < 10)("only simulations run at a lower priority", async (t) => {
  const expects = (isLower) => `
    import { getPriority } from "node:os";
    test("priority", (t) => { isRepeat("${isLower}"); t.is(getPriority() > ${getPriority()}, ${isLower}); });`;
  const { text } = await runProject(t, { "nodes.simulation": expects(true), sockets: expects(false) });
  t.regex(text, /\n2 passed, 0 failed$/);
});

test("a step with real processes gets one counted repeat, and a plain check none", async (t) => {
  const steps = new Steps(lenient);
  const command = [process.execPath, "-p", "process.exitCode = process.argv[1] ? 0 : 1; 'part'"];
  await steps.realCheck("flaky", command, {}, (output) => output.match(/part/));
  t.true(summary(steps.reports).hasPassed);
  t.regex(summary(steps.reports).text, /flaky failed at first:\npart/);
  await steps.realCheck("broken", command, {});
  await steps.check("plain", command);
  t.deepEqual(summary(steps.reports).text.split("\n").slice(-4), [
    "2 repeated:",
    "  flaky part (the repeat passed)",
    "  broken (the repeat failed)",
    "1 passed, 2 failed",
  ]);
});

test("the repeat of a slow step selects what has failed, if the step came to its end", (t) => {
  const packs = "pack: a ok\npack: b FAILED\n";
  t.deepEqual(failedPackages(packs), []);
  t.deepEqual(failedPackages(`${packs}pack: 1 of 2 packages pack, install and run`), ["b"]);
  const table = "| one  | no  | yes |\n| no 2 | yes | yes |\n| a b  | yes | no  |";
  t.deepEqual(failedPlatformChecks(table), ["--only=one", "--only=a b"]);
});

test("each project is in one part, and the workflows run all parts", (t) => {
  for (const folder of projectFolders()) {
    const [own, ...others] = tagsOf(folder).filter((tag) => tag !== "part:gate");
    t.true(
      others.length === 0 && parts[own.slice("part:".length)].every((call) => call.includes(`!tag:${own}`)),
      folder,
    );
  }
  for (const file of ["../../../.github/workflows/ci.yml", "../../../.github/workflows/nightly.yml"]) {
    const [, listed] = /part: \[(.*)\]/.exec(readFileSync(new URL(file, import.meta.url), "utf8"));
    t.deepEqual(listed.split(", "), Object.keys(parts));
  }
});
