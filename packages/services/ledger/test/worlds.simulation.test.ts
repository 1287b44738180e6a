// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./faults/crash.simulation.cases.ts";
import "./faults/interrupted.simulation.cases.ts";
import "./shared/personal-data.simulation.cases.ts";
import "./shared/shared.simulation.cases.ts";
import "./shared/witnesses.simulation.cases.ts";
import "./faults/operations-faults.simulation.cases.ts";
