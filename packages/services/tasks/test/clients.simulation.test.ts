// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./adding/due-order.simulation.cases.ts";
import "./clients.simulation.cases.ts";
import "./schedules/many-schedules.simulation.cases.ts";
import "./outcomes/outcomes.simulation.cases.ts";
import "./schedules/schedule-releases.simulation.cases.ts";
import "./schedules/stored-schedules.simulation.cases.ts";
