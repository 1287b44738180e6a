import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/crdt-sync.suite.ts";
import "./damage.simulation.cases.ts";
import "./documents.simulation.cases.ts";
import "./history.simulation.cases.ts";
import "./servers.simulation.cases.ts";

for (const seed of [1])
  test(`stored changes are not lost under any fault: seed ${seed}`, async (t) => {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  });
