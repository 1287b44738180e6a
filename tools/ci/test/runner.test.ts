import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { projectFolders } from "../../launch/projects.mjs";
import { parts, projectsOf } from "../runner/parts.ts";
import { Results } from "../runner/results.ts";
import { isListedSkip } from "../runner/skips.ts";
import { failedPackages, failedPlatformChecks } from "../runner/trials.ts";

const url = (specifier) => JSON.stringify(import.meta.resolve(specifier));
const preamble = `
  import { spawn, spawnSync } from "node:child_process";
  import { once } from "node:events";
  import { appendFileSync, readFileSync } from "node:fs";
  import { connect, createServer } from "node:net";
  import { setTimeout as sleep } from "node:timers/promises";
  import test from ${url("ava")};
  import { depth, needs } from ${url("@coterie/test-support")};
  function isRepeat(name) {
    appendFileSync("runs", name + "\\n");
    return readFileSync("runs", "utf8").split("\\n").filter((line) => line === name).length > 1;
  }
  const failsOnce = (title, body) => test(title, async (t) => { await body(t); t.true(isRepeat(title)); });
`;
const lenient = { mayRepeat: true, maySkip: () => true, isVerbose: false, print() {} };

/** Runs a project with these test files. `twice` names what has run twice. */
async function runProject(t, files, rules = {}, env = {}) {
  const cwd = temporaryFolder(t);
  mkdirSync(join(cwd, "test"));
  writeFileSync(join(cwd, "package.json"), '{ "type": "module" }');
  writeFileSync(join(cwd, "ava.config.js"), `export { default } from ${url("../../../ava.config.js")};`);
  for (const [name, code] of Object.entries(files))
    writeFileSync(join(cwd, `test/${name}.test.ts`), preamble + code);
  const results = new Results({ ...lenient, ...rules });
  await results.tests("tiny", [], { cwd, env });
  await results.repeatFailures();
  const runs = readFileSync(join(cwd, "runs"), "utf8").trim().split("\n");
  return { ...results.summary(), twice: runs.filter((name, i) => runs.indexOf(name) < i).sort() };
}

test("of the tests that run at once in a file, only the failed real ones are repeated [slow]", async (t) => {
  const { text, hasPassed, twice } = await runProject(t, {
    mixed: `
      spawnSync(process.execPath, ["-v"]);
      let shared;
      test.serial("connects", async (t) => {
        const server = createServer((socket) => socket.unref()).listen(0, "127.0.0.1").unref();
        await once(server, "listening");
        shared = connect(server.address().port, "127.0.0.1").unref();
        t.pass();
      });
      failsOnce("! timer *", () => sleep(1));
      failsOnce("process", () => once(spawn(process.execPath, ["-v"]), "close"));
      failsOnce("blocking process", () => spawnSync(process.execPath, ["-v"]));
      failsOnce("shared socket", () => shared?.write("a"));
      failsOnce("pure", async (t) => { t.timeout(200_000); console.log("a"); await new Promise(setImmediate); });
      test("! timer that passes", async (t) => { await sleep(1); t.false(isRepeat(t.title)); });`,
    shared: `await sleep(1); failsOnce("with setup", () => {});`,
  });
  t.deepEqual(twice, ["! timer *", "blocking process", "process", "shared socket", "with setup"]);
  t.regex(text, /\n5 repeated:\n( {2}tiny: .*\(the repeat passed\)\n){5}7 passed, 1 failed$/);
  t.false(hasPassed);
});

test("a failure outside the tests repeats the file only if it has a real test [slow]", async (t) => {
  const { text, twice } = await runProject(t, {
    hook: `test.after((t) => t.true(isRepeat("hook"))); test("a", async (t) => t.falsy(await sleep(1)));`,
    pure: `test("a", (t) => { if (!isRepeat("pure")) Promise.reject(new Error("stray")); t.pass(); });`,
  });
  t.deepEqual(twice, ["hook"]);
  t.regex(text, /\n1 repeated:\n.*\n2 passed, 1 failed$/);
});

test("strict rules repeat nothing, and fail on a skip that is not listed [slow]", async (t) => {
  const { text, twice } = await runProject(
    t,
    { a: `failsOnce("timer", () => sleep(1)); test.skip("listed", () => {}); test.skip("other", () => {});` },
    { mayRepeat: false, maySkip: (title) => title === "tiny: listed" },
  );
  t.deepEqual(twice, []);
  t.regex(text, /does not list this skip: tiny: other\n0 repeated\n0 passed, 2 failed$/);
  t.true(isListedSkip("apps/notes: it types [needs Firefox]"));
  t.false(isListedSkip("apps/notes: it types [needs Chromium]"));
});

test("a short run prints one line for a project, and ends with what it has not run", async (t) => {
  const a = `
    test("search of " + depth(100), (t) => t.false(isRepeat("search")));
    test("sweep [slow]", (t) => t.fail("the sweep has run"));
    for (const title of ["b", "c"]) needs("etcd", false, test)(title, (t) => t.fail());`;
  const lines = [];
  const print = (line) => lines.push(line);
  const short = await runProject(t, { a }, { print }, { TEST_DEPTH: "short" });
  t.regex(lines.join("\n"), /^✔ tiny: 1 passed, 2 skipped \(\d+ s\)$/);
  t.regex(
    short.text,
    /s {2}tiny: search of 10\n.*slow tests \(1\).*\.ci\/run.*\n2 skipped:\n {2}2 without etcd\n/,
  );
  const full = await runProject(t, { a }, { print, isVerbose: true }, { TEST_DEPTH: "full" });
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
  const results = new Results(lenient);
  const command = [process.execPath, "-p", "process.exitCode = process.argv[1] ? 0 : 1; 'part'"];
  await results.realCheck("flaky", command, {}, (output) => output.match(/part/));
  await results.repeatFailures();
  t.true(results.summary().hasPassed);
  t.regex(results.summary().text, /flaky failed at first:\npart/);
  await results.realCheck("broken", command, {});
  await results.check("plain", command);
  await results.repeatFailures();
  t.deepEqual(results.summary().text.split("\n").slice(-4), [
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
  t.deepEqual([...parts.keys()].flatMap(projectsOf).sort(), projectFolders().sort());
  for (const file of ["../../../.github/workflows/ci.yml", "../../../.github/workflows/nightly.yml"]) {
    const [, listed] = /part: \[(.*)\]/.exec(readFileSync(new URL(file, import.meta.url), "utf8"));
    t.deepEqual(listed.split(", "), [...parts.keys()]);
  }
});
