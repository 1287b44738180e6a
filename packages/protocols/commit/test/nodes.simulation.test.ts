// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./node/closing.simulation.cases.ts";
import "./node/coordinator-node.simulation.cases.ts";
import "./node/crash-points.simulation.cases.ts";
import "./node/full-disk.simulation.cases.ts";
import "./node/interrupted.simulation.cases.ts";
import "./node/leaks.simulation.cases.ts";
import "./paxos-commit/non-blocking.simulation.cases.ts";
import "./node/operations-faults.simulation.cases.ts";
import "./replicated/replicated.simulation.cases.ts";
import "./replicated/restart.simulation.cases.ts";
import "./retries/retries.simulation.cases.ts";
import "./node/scripted.simulation.cases.ts";
import "./two-phase/suite.simulation.cases.ts";
import "./three-phase/three-phase.simulation.cases.ts";
import "./node/timeline.simulation.cases.ts";
import "./node/tree.simulation.cases.ts";
import "./node/slow-links.simulation.cases.ts";
