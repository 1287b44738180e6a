// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./local-transport/busy-polling.cases.ts";
import "./communicators.cases.ts";
import "./core/core.cases.ts";
import "./core/deadlock-detector.cases.ts";
import "./core/deadlocks.cases.ts";
import "./hosts.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./local-transport/local-transport.cases.ts";
import "./mistakes.cases.ts";
import "./operations.cases.ts";
import "./operators.cases.ts";
import "./core/peer-link.cases.ts";
import "./random-programs.cases.ts";
import "./local-transport/records.cases.ts";
import "./runs.simulation.cases.ts";
import "./slow-links.simulation.cases.ts";
