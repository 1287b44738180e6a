// Replays the plans in which the suite `deployed` has once failed.
import { readdirSync, readFileSync } from "node:fs";
import { parsePlan, simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/deployed.suite.ts";

const folder = new URL("plans/", import.meta.url);

for (const name of readdirSync(folder))
  test.serial(`deployed survives the plan ${name}`, async (t) => {
    const plan = parsePlan(readFileSync(new URL(name, folder), "utf8"), name);
    const report = await simulate({ ...suite, plan: plan as never });
    t.true(report.ok, report.story);
  });
