// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./operations-faults.simulation.cases.ts";
import "./failing-ports.cases.ts";
