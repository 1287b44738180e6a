import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/crdt-sync.suite.ts";
import "./server/storage/damage.simulation.cases.ts";
import "./server/storage/journal-bound.cases.ts";
import "./history/history.simulation.cases.ts";
import "./server/operations-faults.simulation.cases.ts";
import "./server/documents/open-documents.simulation.cases.ts";
import "./history/history-keeper.simulation.cases.ts";
import "./history/recorder.simulation.cases.ts";
import "./server/connections/connection.simulation.cases.ts";
import "./server/replication/peers.simulation.cases.ts";
import "./server/documents/calls.simulation.cases.ts";
import "./server/replication/servers.simulation.cases.ts";
import "./server/handles/handles.simulation.cases.ts";
import "./server/handles/bursts.simulation.cases.ts";
import "./server/failing-ports.cases.ts";

for (const seed of [1])
  test(`stored changes are not lost under any fault: seed ${seed}`, async (t) => {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  });
