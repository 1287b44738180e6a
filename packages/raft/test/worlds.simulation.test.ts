// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./crash-points.simulation.cases.ts";
import "./operations.simulation.cases.ts";
import "./raft.simulation.cases.ts";
