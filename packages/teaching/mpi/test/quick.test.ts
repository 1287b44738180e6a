// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./busy-polling.cases.ts";
import "./collectives.cases.ts";
import "./communicators.cases.ts";
import "./core.cases.ts";
import "./deadlock-detector.cases.ts";
import "./deadlocks.cases.ts";
import "./hosts.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./local-transport.cases.ts";
import "./operations.cases.ts";
import "./operators.cases.ts";
import "./peer-link.cases.ts";
import "./random-programs.cases.ts";
import "./records.cases.ts";
import "./slow-links.simulation.cases.ts";
