// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./blockchain-node.simulation.cases.ts";
import "./calls.simulation.cases.ts";
import "./damage.simulation.cases.ts";
import "./double-spend.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
