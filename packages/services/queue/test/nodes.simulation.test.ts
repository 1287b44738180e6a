// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./batches.simulation.cases.ts";
import "./clients.simulation.cases.ts";
import "./control.simulation.cases.ts";
import "./delays.simulation.cases.ts";
import "./ended.simulation.cases.ts";
import "./failures.simulation.cases.ts";
import "./history.simulation.cases.ts";
import "./queued-search.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./jobs.simulation.cases.ts";
import "./leftovers.simulation.cases.ts";
import "./old-follower.simulation.cases.ts";
import "./operations-faults.simulation.cases.ts";
import "./operations.simulation.cases.ts";
import "./queues.simulation.cases.ts";
import "./rules.simulation.cases.ts";
import "./suite.simulation.cases.ts";
