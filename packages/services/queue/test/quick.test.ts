// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./batchers.cases.ts";
import "./calls.cases.ts";
import "./clusters.cases.ts";
import "./consumers.cases.ts";
import "./gateway.cases.ts";
import "./inbox.cases.ts";
import "./machine.cases.ts";
import "./model.cases.ts";
import "./planted.cases.ts";
import "./producer.cases.ts";
import "./quotas.cases.ts";
import "./real.cases.ts";
import "./reason.cases.ts";
import "./stored.cases.ts";
import "./subjects.cases.ts";
import "./suspects.cases.ts";
import "./watchdog.cases.ts";
