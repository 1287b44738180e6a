import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/crdt-sync.suite.ts";
import "./damage.simulation.cases.ts";
import "./journal-bound.cases.ts";
import "./documents.simulation.cases.ts";
import "./history.simulation.cases.ts";
import "./operations-faults.simulation.cases.ts";
import "./open-documents.simulation.cases.ts";
import "./history-keeper.simulation.cases.ts";
import "./recorder.simulation.cases.ts";
import "./connection.simulation.cases.ts";
import "./peers.simulation.cases.ts";
import "./calls.simulation.cases.ts";
import "./servers.simulation.cases.ts";
import "./failing-ports.cases.ts";

for (const seed of [1])
  test(`stored changes are not lost under any fault: seed ${seed}`, async (t) => {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  });
