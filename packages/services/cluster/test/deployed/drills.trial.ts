import { drawPlan, simulate } from "@coterie/simulation";
import test from "ava";
import { suite as plain } from "../../simulation/drills.suite.ts";
import { suite as sharded } from "../../simulation/drills-shards.suite.ts";

for (const suite of [plain, sharded])
  for (const fault of suite.settings!.fault!)
    test.serial(`${suite.name}: a leader's ${fault} costs only what the manual says`, async (t) => {
      const plan = drawPlan({ ...suite, settings: { ...suite.settings, fault: [fault], at: ["leader"] } }, 1);
      const report = await simulate({ ...suite, plan, twice: false });
      t.true(report.ok, report.story);
    });

for (const fault of ["clean restart", "removal", "full disk"])
  test.serial(`drills-shards: the ${fault} of a client's node costs only what the manual says`, async (t) => {
    const plan = { ...drawPlan(sharded, 2), settings: { fault, at: "client's node", shards: 2 } };
    const report = await simulate({ ...sharded, plan, twice: false });
    t.true(report.ok, report.story);
  });

// In few such worlds, a write of the restarted node times out, which is a known issue.
test.serial("drills-shards: a node that is killed while its replicas move starts again", async (t) => {
  const settings = { fault: "kill", at: "leader", shards: 2, settleMs: 15_250 };
  const plan = { ...drawPlan(sharded, 126_500_045), nodes: 5, settings };
  const report = await simulate({ ...sharded, plan, twice: false });
  t.true(report.ok, report.story);
});

test.serial("drills: a client soon leaves a removed node that keeps running", async (t) => {
  const report = await simulate({ ...plain, plan: drawPlan(plain, 121_500_028), twice: false });
  t.true(report.ok, report.story);
  t.true([...report.faults.keys()].some((name) => name.startsWith("removal")));
});
