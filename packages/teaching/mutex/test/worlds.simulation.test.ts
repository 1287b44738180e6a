// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./callers.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./mutex.simulation.cases.ts";
