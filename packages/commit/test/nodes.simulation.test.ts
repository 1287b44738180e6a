// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./coordinator-node.simulation.cases.ts";
import "./leaks.simulation.cases.ts";
import "./replicated.simulation.cases.ts";
import "./retries.simulation.cases.ts";
import "./three-phase.simulation.cases.ts";
import "./timeline.simulation.cases.ts";
import "./tree.simulation.cases.ts";
