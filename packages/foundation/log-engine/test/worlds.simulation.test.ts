// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./testing/contract.simulation.cases.ts";
import "./node/interrupted.simulation.cases.ts";
import "./node/proposals/slow-disk.simulation.cases.ts";
import "./node/leftovers.simulation.cases.ts";
import "./node/counts.simulation.cases.ts";
import "./snapshots/long-links.simulation.cases.ts";
