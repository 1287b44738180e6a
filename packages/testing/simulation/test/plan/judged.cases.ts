import test from "ava";
import { suite as naive } from "../../simulation/naive.suite.ts";
import { type RegisterCall, registers, type Suite, simulate } from "../../src/index.ts";
import { findSilent } from "../../src/plan/answers.ts";

interface Registers {
  get(key: string): unknown;
  put(key: string, value: number): unknown;
}

/** Registers that store nothing. As long as no call is answered, their history contains no error. */
function suite(
  node: Registers,
  more: Partial<Suite<Registers, RegisterCall>> = {},
): Suite<Registers, RegisterCall> {
  return {
    name: "mute",
    nodes: 3,
    node: () => node,
    workload: registers({ get: (own, key) => own.get(key), put: (own, key, value) => own.put(key, value) }),
    ...more,
  };
}

const fails = (): never => {
  throw new TypeError("a slip of the pen");
};
const waits = (): Promise<never> => new Promise(() => {});

test("a run fails if calls of one kind always fail or never return", async (t) => {
  for (const get of [fails, waits]) {
    const report = await simulate({ ...suite({ get, put: () => {} }), seed: 1 });
    t.is(report.violation?.kind, "no progress", report.story);
    t.regex(report.violation!.message, /none of \d+ calls of kind get was answered/);
    t.regex(report.violation!.message, get === fails ? /a slip of the pen/ : /still waiting/);
  }
});

test("such a run shrinks to few calls, and the story names the calls that were not checked", async (t) => {
  const small = await (await simulate({ ...suite({ get: fails, put: () => {} }), seed: 1 })).shrink();
  t.is(small.violation?.kind, "no progress");
  t.true(small.plan.steps.length < 3, small.story);
  t.regex(small.story, /NOT CHECKED, because no call was answered: get/);
});

test("a run without a healthy phase fails too if none of many calls was answered", async (t) => {
  const report = await simulate({ ...suite({ get: fails, put: waits }, { livenessMs: 0 }), seed: 1 });
  t.regex(report.violation!.message, /none of 200 calls was answered, so there is nothing to check/);
  const half = await simulate({ ...suite({ get: fails, put: () => {} }, { livenessMs: 0 }), seed: 1 });
  t.true(half.ok);
  t.regex(half.story, /answered: .*0 of \d+ get.*NOT CHECKED, because no call was answered: get/);
});

test("the calls of a client that never got an answer are repeated", async (t) => {
  const base = suite({ get: () => null, put: () => {} }, { faults: "nothing", calls: 60 });
  const workload: typeof base.workload = {
    draw: (_, { client }) => ({ op: "get", key: `${client}` }),
    perform: (_, call) => (call.key === "1" ? fails() : null),
  };
  const report = await simulate({ ...base, workload, seed: 3 });
  t.regex(report.violation?.message ?? report.story, /none of \d+ calls of client 1 was answered/);
});

test("calls that may go unanswered do not fail the run, but are named", async (t) => {
  const base = suite({ get: fails, put: () => {} });
  const workload = { ...base.workload, mayGoUnanswered: (call: RegisterCall) => call.op === "get" };
  const report = await simulate({ ...base, workload, seed: 1 });
  t.true(report.ok, report.story);
  t.regex(report.story, /NOT CHECKED, because no call was answered: get/);
});

test("the story of a successful run counts the answers of each kind, and the faults", async (t) => {
  const quiet = await simulate({ ...naive, faults: "nothing", calls: 40, nodes: 1, seed: 1 });
  t.true(quiet.ok, quiet.story);
  const { get, put } = Object.fromEntries(quiet.answers);
  t.is(get!.answered + put!.answered, 41, "the probe is one more");
  t.regex(quiet.story, /answered: \d+ of \d+ (get|put), \d+ of \d+ (get|put); faults: none\n/);
  const faulty = await simulate({ ...naive, faults: ["crash"], seed: 1 });
  t.true([...faulty.faults.values()].reduce((a, b) => a + b) > 0);
  t.regex(faulty.story, /faults: .*\d+ (crash|blackout)/);
});

test("the story of a run without calls says so", async (t) => {
  const report = await simulate({ ...naive, calls: 0, livenessMs: 0, seed: 1 });
  t.true(report.ok, "invariants may be all that is judged");
  t.regex(report.story, /NO CALLS WERE MADE/);
});

test("the story of a suite without any check says so", async (t) => {
  const base = suite({ get: () => 7, put: () => {} }, { faults: "nothing", calls: 5 });
  const { judge: _, ...workload } = base.workload;
  t.regex((await simulate({ ...base, workload })).story, /RESULTS WERE NOT CHECKED/);
  t.notRegex((await simulate(base)).story, /RESULTS WERE NOT CHECKED/);
});

test("the judge learns when the faults ended, and must return a string or undefined", async (t) => {
  const base = suite({ get: () => null, put: () => {} }, { faults: "nothing", calls: 5, durationMs: 900 });
  const told = await simulate({
    ...base,
    workload: { ...base.workload, judge: (_, run) => `${run?.healedAt}` },
  });
  t.is(told.violation?.message, "900");
  await t.throwsAsync(simulate({ ...base, workload: { ...base.workload, judge: () => false as never } }), {
    name: "WorldOptionsError",
    message: /returned false/,
  });
});

test("the calls that are drawn for silent clients have different indexes", (t) => {
  const failed = (client) => ({ process: `${client}.0`, input: { op: "put" }, outcome: "unknown" });
  const history = [{ ...failed(0), outcome: "ok" }, ...[1, 1, 2, 2].map(failed)];
  const silent = findSilent(history, { draw: (_, { index }) => ({ op: "put", index }) }, undefined);
  t.is(new Set(silent.map(({ call }) => call.index)).size, 2);
});
