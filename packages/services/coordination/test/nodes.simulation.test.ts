// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./barrier.simulation.cases.ts";
import "./caches.simulation.cases.ts";
import "./clients.simulation.cases.ts";
import "./files.simulation.cases.ts";
import "./gateway.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./leftovers.simulation.cases.ts";
import "./lock-list.simulation.cases.ts";
import "./locks.simulation.cases.ts";
import "./mixed-callers.simulation.cases.ts";
import "./names.simulation.cases.ts";
import "./operations-faults.simulation.cases.ts";
import "./questions.simulation.cases.ts";
import "./resuming.simulation.cases.ts";
import "./rights.simulation.cases.ts";
import "./suite.simulation.cases.ts";
import "./without-a-vote.simulation.cases.ts";
