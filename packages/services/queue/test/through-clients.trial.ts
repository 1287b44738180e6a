// Runs more tests of the public API again, with clients in place of nodes.
import { throughClients } from "./support/roles.ts";

throughClients.isOn = true;
const files = [
  "calls",
  "delivery/consumers",
  "forwarding/batches.simulation",
  "delivery/delays.simulation",
  "ids/ended-flows.simulation",
  "retries/failures.simulation",
  "faults/interrupted.simulation",
  "faults/operations-faults.simulation",
];
await Promise.all(files.map((name) => import(`./${name}.cases.ts`)));
