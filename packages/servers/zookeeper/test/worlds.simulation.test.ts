// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./interrupted.simulation.cases.ts";
import "./sessions.simulation.cases.ts";
import "./watch-rules.simulation.cases.ts";
