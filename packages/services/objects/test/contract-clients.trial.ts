// The contract tests, with objects that run in a client whose connections are cut and whose gateways are killed.
import test from "ava";
import { faults, throughClient } from "./support/test-objects.ts";
import "./calls.cases.ts";
import "./values.cases.ts";
import "./arguments.cases.ts";
import "./workflows.cases.ts";
import "./endings.cases.ts";
import "./repair.cases.ts";
import "./search.cases.ts";
import "./definitions.cases.ts";
import "./limits.cases.ts";
import "./streams.cases.ts";

throughClient();

test.after("connections were cut, and gateways were killed", (t) => {
  t.true(faults.kills > 10 && faults.cuts > faults.kills);
});
