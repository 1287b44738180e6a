// Runs the tests of the public API again, with clients in place of nodes.
import { throughClients } from "./through-clients.ts";

throughClients.isOn = true;
const files = ["alone", "attempts", "every", "failures", "flows", "limits", "operations", "stored"];
await Promise.all(files.map((name) => import(`./${name}.cases.ts`)));
