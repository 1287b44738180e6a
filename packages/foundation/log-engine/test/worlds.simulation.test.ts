// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./contract.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./slow-disk.simulation.cases.ts";
import "./leftovers.simulation.cases.ts";
import "./counts.simulation.cases.ts";
