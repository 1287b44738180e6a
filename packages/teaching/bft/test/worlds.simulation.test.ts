// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./interrupted.simulation.cases.ts";
import "./node.simulation.cases.ts";
import "./worlds.simulation.cases.ts";
