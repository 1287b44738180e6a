// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./sessions/interrupted.simulation.cases.ts";
import "./sessions/sessions.simulation.cases.ts";
import "./watches/watch-rules.simulation.cases.ts";
