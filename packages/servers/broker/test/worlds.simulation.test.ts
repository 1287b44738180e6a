// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./cluster/removal.simulation.cases.ts";
import "./faults/interrupted.simulation.cases.ts";
import "./faults/suite.simulation.cases.ts";
import "./faults/operations-faults.simulation.cases.ts";
