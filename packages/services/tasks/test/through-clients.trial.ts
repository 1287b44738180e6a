// Runs the tests of the public API again, with clients in place of nodes.
import { throughClients } from "./support/through-clients.ts";

throughClients.isOn = true;
const files = [
  "alone",
  "working/attempts",
  "batches",
  "schedules/every",
  "retries/failures",
  "adding/flows",
  "adding/late-majority",
  "faults/leftovers",
  "working/limits",
  "working/control",
  "adding/custom-ids",
  "definitions",
  "outcomes/history",
  "retries/retries",
  "operations",
  "faults/steps",
  "stored",
  "working/closing.simulation",
  "faults/interrupted.simulation",
  "tasks.simulation",
];
await Promise.all(files.map((name) => import(`./${name}.cases.ts`)));
await import("./faults/operations-faults.simulation.test.ts");
