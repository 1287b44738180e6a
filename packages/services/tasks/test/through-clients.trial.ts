// Runs the tests of the public API again, with clients in place of nodes.
import { throughClients } from "./support/through-clients.ts";

throughClients.isOn = true;
const files = [
  ...["alone", "attempts", "batches", "every", "failures", "flows", "late-majority", "leftovers", "limits"],
  ...["control", "custom-ids", "definitions", "history", "retries"],
  ...["operations", "steps", "stored", "closing.simulation", "interrupted.simulation", "tasks.simulation"],
];
await Promise.all(files.map((name) => import(`./${name}.cases.ts`)));
await import("./faults/operations-faults.simulation.test.ts");
