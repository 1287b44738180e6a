import { drawPlan, simulate } from "@coterie/simulation";
import { isShort, slowUnless } from "@coterie/test-support";
import test from "ava";
import { suite } from "../simulation/deployed.suite.ts";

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
