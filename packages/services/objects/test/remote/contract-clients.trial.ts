// The contract tests, with objects that run in a client whose connections are cut and whose gateways are killed.
import test from "ava";
import { faults, throughClient } from "../support/test-objects.ts";
import "../calls/calls.cases.ts";
import "../values/values.cases.ts";
import "../calls/arguments.cases.ts";
import "../workflows/workflows.cases.ts";
import "../workflows/endings.cases.ts";
import "../workflows/run-retries.cases.ts";
import "../workflows/search.cases.ts";
import "../workflows/definitions.cases.ts";
import "../workflows/limiter.cases.ts";
import "../workflows/streams.cases.ts";

throughClient();

test.after("connections were cut, and gateways were killed", (t) => {
  t.true(faults.kills > 10 && faults.cuts > faults.kills);
});
