// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./node/interrupted.simulation.cases.ts";
import "./worlds.simulation.cases.ts";
