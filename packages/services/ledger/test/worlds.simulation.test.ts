// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./crash.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./shared.simulation.cases.ts";
import "./operations-faults.simulation.cases.ts";
