// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./clients.simulation.cases.ts";
import "./many-schedules.simulation.cases.ts";
import "./outcomes.simulation.cases.ts";
import "./schedule-releases.simulation.cases.ts";
import "./stored-schedules.simulation.cases.ts";
