// Replays the plans in which the suite `deployed` has once failed, and shows that it reaches its rare cases.
import { readdirSync, readFileSync } from "node:fs";
import { parsePlan, simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/deployed.suite.ts";
import { calmPlan } from "../support/deployed-plans.ts";

const folder = new URL("../plans/", import.meta.url);

for (const name of readdirSync(folder))
  test.serial(`deployed survives the plan ${name}`, async (t) => {
    const plan = parsePlan(readFileSync(new URL(name, folder), "utf8"), name);
    const report = await simulate({ ...suite, plan: plan as never });
    t.true(report.ok, report.story);
  });

for (const [nodes, shards, procedure, ending, ...counters] of [
  [3, 2, "crowd a disk", "after recovery", "serve beside a full disk", "recover"],
  [1, 1, "overwrite", "latest point", "stay within the disk", "give space back"],
  [1, 1, "work off a backlog", "beside staging", "empty full queues", "back up staging"],
  [1, 1, "finish many runs", "wrong clock after", "drop finished runs", "back up with a wrong clock"],
  [3, 2, "finish many runs", "latest point", "drop finished runs"],
  [1, 1, "move the folders", "second loss", "back up moved folders", "lose a node without a full copy"],
  [1, 1, "lose an object", "latest point", "replace a lost object"],
  [1, 1, "deny deletes", "damaged copy", "back up without deletes", "damage the newest full copy"],
  [1, 1, "merge segments", "wrong clock before", "merge", "back up with a wrong clock"],
  [1, 2, "stay idle", "throttled", "upload nothing with shards", "throttle a restore"],
] as const)
  test.serial(`deployed survives "${procedure}" and the ending "${ending}"`, async (t) => {
    const report = await simulate({ ...suite, plan: calmPlan(nodes, { shards, procedure, ending }) });
    t.true(report.ok, report.story);
    for (const counter of counters) t.true(report.faults.has(counter), counter);
  });

test.serial("deployed keeps finished runs while a disk is full", async (t) => {
  const report = await simulate({ ...suite, plan: calmPlan(1, { procedure: "crowd a disk" }) });
  t.true(report.ok, report.story);
  t.deepEqual(
    [...report.exceptions.keys()].filter((name) => !/^(failure|repeat)-(by|in)-/.test(name)),
    [],
  );
  t.true(report.faults.has("refuse a finished id"));
});

test.serial(
  "deployed survives a rolling restart and a burst, with default attempts and short periods",
  async (t) => {
    const plan = calmPlan(3, {
      procedure: "restart in turn",
      attempts: "default",
      periods: "short",
      largeBurst: "when calm",
      links: "thin",
    });
    const report = await simulate({ ...suite, plan });
    t.true(report.ok, report.story);
    for (const counter of ["make a large burst", "refuse a finished id", "free an id after its time"])
      t.true(report.faults.has(counter), counter);
  },
);

const slowNode = parsePlan(
  readFileSync(new URL("../known-faults/client-of-a-slow-node.json", import.meta.url), "utf8"),
  "client-of-a-slow-node.json",
);

test.serial("a known issue: a client stays with a node that is far behind", async (t) => {
  const { violation } = await simulate({ ...suite, plan: slowNode as never, shrink: false, twice: false });
  t.is(violation?.kind, "no progress");
  t.regex(violation!.message, /^healthy majority: .* at (web|worker): TimeoutError/);
});

test.serial("deployed avoids that known issue by default", async (t) => {
  const plan = { ...slowNode, settings: { ...slowNode.settings, meetsKnownFaults: false } };
  const report = await simulate({ ...suite, plan: plan as never, twice: false });
  t.true(report.ok, report.story);
  t.true(report.faults.has("avoid a known fault"));
});
