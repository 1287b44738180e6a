import test from "ava";
import { measure, search, searchLoaded } from "../src/search.ts";

const baseline = { test: "a test", ms: 10, hits: {} };
const ids = Array.from({ length: 32 }, (_, i) => String(i));

/** `outcomeOf` gets the active mutants, and an object that lasts as long as the process. */
function runnerOf(outcomeOf) {
  let process = {};
  const runner = {
    runs: 0,
    run: async ({ mutants, test }) => {
      runner.runs++;
      return { outcome: outcomeOf(mutants, process, test), ms: 1, hits: {} };
    },
    [Symbol.dispose]: () => {
      process = {};
    },
  };
  return runner;
}

test("a test that finds no mutant runs once", async (t) => {
  const runner = runnerOf(() => "passed");
  t.deepEqual(await search(runner, baseline, ids), []);
  t.is(runner.runs, 1);
});

test("only the mutants that make a test fail or hang are found", async (t) => {
  const runner = runnerOf((active) =>
    active.includes("5") ? "failed" : active.includes("30") ? "unfinished" : "passed",
  );
  t.deepEqual(await search(runner, baseline, ids), ["5", "30"]);
  t.true(runner.runs < ids.length);
});

test("a test that fails now and then, always, or from its second run on finds nothing", async (t) => {
  let runs = 0;
  const sometimes = () => (runs++ % 2 === 0 ? "unfinished" : "passed");
  const once = (_, process) => {
    process.runs = (process.runs ?? 0) + 1;
    return process.runs === 1 ? "passed" : "failed";
  };
  for (const outcomeOf of [sometimes, () => "failed", once])
    t.deepEqual(await search(runnerOf(outcomeOf), baseline, ["1"]), []);
  const runner = runnerOf(once);
  await measure(runner, "a test", 100);
  t.deepEqual(await search(runner, baseline, ids), []);
});

test("damage that a mutant leaves in the process does not count for other mutants", async (t) => {
  const runner = runnerOf((active, process) => {
    process.isDamaged ||= active.includes("7");
    return process.isDamaged ? "failed" : "passed";
  });
  t.deepEqual(await search(runner, baseline, ids), ["7"]);
});

test("a changed constant is tried with the quickest tests, within a budget", async (t) => {
  const baselines = ["a", "b", "c"].map((test) => ({ ...baseline, test }));
  const runner = runnerOf((_, __, test) => (test === "c" ? "failed" : "passed"));
  t.is(await searchLoaded(runner, baselines, "1", 30), "c");
  t.is(await searchLoaded(runner, baselines, "1", 29), undefined);
});

test("a mutant that another one keeps from running is tried without it", async (t) => {
  const run = async ({ mutants: [outermost] }) => ({
    outcome: outermost === "3" ? "failed" : "passed",
    hits: { [outermost]: 1 },
  });
  t.deepEqual(await search({ run }, baseline, ["1", "2", "3"]), ["3"]);
});
