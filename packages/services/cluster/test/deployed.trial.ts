// Replays the plans in which the suite `deployed` has once failed, and shows that it reaches its rare cases.
import { readdirSync, readFileSync } from "node:fs";
import { drawPlan, parsePlan, simulate } from "@coterie/simulation";
import test from "ava";
import { choices } from "../simulation/deployed/settings.ts";
import { suite } from "../simulation/deployed.suite.ts";

const folder = new URL("plans/", import.meta.url);

for (const name of readdirSync(folder))
  test.serial(`deployed survives the plan ${name}`, async (t) => {
    const plan = parsePlan(readFileSync(new URL(name, folder), "utf8"), name);
    const report = await simulate({ ...suite, plan: plan as never });
    t.true(report.ok, report.story);
  });

const plainSettings = Object.fromEntries(Object.entries(choices).map(([name, [first]]) => [name, first]));

for (const [nodes, shards, procedure, ending, ...counters] of [
  [3, 2, "crowd a disk", "after recovery", "serve beside a full disk", "recover"],
  [1, 1, "overwrite", "latest point", "stay within the disk", "give space back"],
  [1, 1, "work off a backlog", "beside staging", "empty full queues", "back up staging"],
  [1, 1, "finish many runs", "wrong clock after", "drop finished runs", "back up with a wrong clock"],
  [1, 1, "move the folders", "second loss", "back up moved folders", "lose a node without a full copy"],
  [1, 1, "lose an object", "latest point", "replace a lost object"],
  [1, 1, "deny deletes", "damaged copy", "back up without deletes", "damage the newest full copy"],
  [1, 1, "merge segments", "wrong clock before", "merge", "back up with a wrong clock"],
  [1, 2, "stay idle", "throttled", "upload nothing with shards", "throttle a restore"],
] as const)
  test.serial(`deployed survives "${procedure}" and the ending "${ending}"`, async (t) => {
    const plan = drawPlan({ ...suite, nodes, faults: "nothing", calls: 0, durationMs: 1_000 }, 1);
    const settings = { ...plainSettings, date: "2026-12-29", shards, procedure, ending };
    const report = await simulate({ ...suite, plan: { ...plan, settings } });
    t.true(report.ok, report.story);
    for (const counter of counters) t.true(report.faults.has(counter), counter);
  });
