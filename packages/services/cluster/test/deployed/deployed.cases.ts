import { TimeoutError } from "@coterie/host";
import { drawPlan, simulate } from "@coterie/simulation";
import { isShort, slowUnless } from "@coterie/test-support";
import test from "ava";
import type { Process } from "../../simulation/deployed/processes.ts";
import { suite } from "../../simulation/deployed.suite.ts";
import { suite as networks } from "../../simulation/deployed-networks.suite.ts";
import { calmPlan } from "../support/deployed-plans.ts";

/** A fixed date keeps the test the same on every day. */
function planOf(seed: number) {
  const plan = drawPlan(suite, seed);
  return { ...plan, settings: { ...plan.settings, date: "2026-12-29" } };
}

for (const [seed, nodes, twice] of [
  [1, 1, true],
  [12, 3, false],
] as const)
  test(
    slowUnless(nodes === 1, `a deployment of ${nodes} survives its faults and is restored (seed ${seed})`),
    async (t) => {
      const report = await simulate({ ...suite, plan: planOf(seed), twice: twice && !isShort });
      t.true(report.ok, report.story);
      t.is(report.plan.nodes, nodes);
      t.true(report.faults.has("restore"));
    },
  );

test("a follower that forwards an import leaves the other one its share of the leader's uplink [slow]", async (t) => {
  const links = { bytesPerMs: 125, roundTripMs: 20, sharesUplink: true };
  for (const seed of [2, 9, 13]) {
    const plan = drawPlan(networks, seed);
    const settings = { ...plan.settings, ...links, date: "2026-12-31", load: "import", caller: "client" };
    const report = await simulate({ ...networks, plan: { ...plan, settings }, shrink: false });
    t.true(report.ok, report.story);
  }
});

/** The suite, with a change to each process that has started its application. */
function changing(change: (process: Required<Process>) => Promise<void>): typeof suite {
  const changed = new WeakSet<Process>();
  const check = (process: Process): undefined => {
    if (!process.application || changed.has(process)) return;
    changed.add(process);
    void change(process as Required<Process>);
  };
  return { ...suite, invariants: () => [{ name: "change", check }] };
}

test("deployed fails if one put in fifty fails without a cause [slow]", async (t) => {
  const flaky = changing(async ({ cluster }) => {
    const store = await cluster.store();
    const put = store.put.bind(store);
    let count = 0;
    store.put = (...all) => (++count % 50 === 0 ? Promise.reject(new TimeoutError("Unlucky.")) : put(...all));
  });
  const { violation } = await simulate({ ...flaky, plan: planOf(1) });
  t.is(violation?.kind, "failure without a cause");
  t.regex(violation!.message, /Unlucky/);
});

test("deployed fails if a job is added twice [slow]", async (t) => {
  const doubling = changing(async ({ cluster }) => {
    const tasks = await cluster.tasks();
    const addFlow = tasks.addFlow.bind(tasks);
    tasks.addFlow = (...all) => addFlow(...all).then(() => addFlow(...all));
  });
  const { violation } = await simulate({ ...doubling, plan: calmPlan(1) });
  t.is(violation?.kind, "repeated effect");
});
