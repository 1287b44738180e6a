// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./assignment/assigned.simulation.cases.ts";
import "./working/closing.simulation.cases.ts";
import "./faults/day.simulation.cases.ts";
import "./faults/interrupted.simulation.cases.ts";
