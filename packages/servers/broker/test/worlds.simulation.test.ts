// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./interrupted.simulation.cases.ts";
import "./suite.simulation.cases.ts";
import "./operations-faults.simulation.cases.ts";
