import { readFileSync } from "node:fs";
import { drawPlan, parsePlan, simulate } from "@coterie/simulation";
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

test.serial("known issue: nodes keep forwarding writes to a member whose disk is full", async (t) => {
  const plan = { ...drawPlan(sharded, 2), settings: { fault: "full disk", at: "client's node", shards: 2 } };
  const { violation } = await simulate({ ...sharded, plan, twice: false });
  t.is(violation?.kind, "call failed");
});

const file = new URL("../known-faults/client-of-a-closing-node.json", import.meta.url);
const closingNode = parsePlan(readFileSync(file, "utf8"), file.pathname);

test.serial("known issue: with shards, a closing node fails its client's open write", async (t) => {
  const { violation } = await simulate({
    ...sharded,
    plan: closingNode as never,
    shrink: false,
    twice: false,
  });
  t.is(violation?.kind, "call failed");
  t.regex(violation!.message, /at web, .* OutcomeUnknownError: .* is stopping/);
});

test.serial("drills-shards moves the client away from a closing node by default", async (t) => {
  const plan = { ...closingNode, settings: { ...closingNode.settings, meetsKnownFaults: false } };
  const report = await simulate({ ...sharded, plan: plan as never, twice: false });
  t.true(report.ok, report.story);
  t.true(report.faults.has("avoid a known fault"));
});

test.serial("known issue: a write fails on a node that restarts while its replica moves away", async (t) => {
  const saved = new URL("restart-during-a-move.json", file);
  const plan = parsePlan(readFileSync(saved, "utf8"), saved.pathname);
  const { violation } = await simulate({ ...sharded, plan: plan as never, shrink: false, twice: false });
  t.regex(violation!.message, /TimeoutError: A proposal to a replica that has left/);
});

test.serial("drills: a client soon leaves a removed node that keeps running", async (t) => {
  const report = await simulate({ ...plain, plan: drawPlan(plain, 121_500_028), twice: false });
  t.true(report.ok, report.story);
  t.true([...report.faults.keys()].some((name) => name.startsWith("removal")));
});
