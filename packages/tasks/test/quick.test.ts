// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./alone.cases.ts";
import "./assignment.cases.ts";
import "./attempts.cases.ts";
import "./balancer.cases.ts";
import "./batches.cases.ts";
import "./controller.cases.ts";
import "./every.cases.ts";
import "./failures.cases.ts";
import "./flows.cases.ts";
import "./late-majority.cases.ts";
import "./leftovers.cases.ts";
import "./limits.cases.ts";
import "./operations.cases.ts";
import "./policies.cases.ts";
import "./schedule.cases.ts";
