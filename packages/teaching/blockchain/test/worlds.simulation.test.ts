// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./node/blockchain-node.simulation.cases.ts";
import "./node/calls.simulation.cases.ts";
import "./node/damage.simulation.cases.ts";
import "./double-spend.simulation.cases.ts";
import "./node/interrupted.simulation.cases.ts";
