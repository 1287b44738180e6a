// Runs more tests of the public API again, with clients in place of nodes.
import { throughClients } from "./support/roles.ts";

throughClients.isOn = true;
const simulated = ["batches", "delays", "ended", "failures", "interrupted", "operations-faults"];
const files = ["calls", "consumers", ...simulated.map((name) => `${name}.simulation`)];
await Promise.all(files.map((name) => import(`./${name}.cases.ts`)));
