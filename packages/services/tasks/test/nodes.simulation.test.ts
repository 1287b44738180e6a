// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./assigned.simulation.cases.ts";
import "./closing.simulation.cases.ts";
import "./day.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./tasks.simulation.cases.ts";
