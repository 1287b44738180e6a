// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./closing.simulation.cases.ts";
import "./coordinator-node.simulation.cases.ts";
import "./crash-points.simulation.cases.ts";
import "./full-disk.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./leaks.simulation.cases.ts";
import "./non-blocking.simulation.cases.ts";
import "./operations-faults.simulation.cases.ts";
import "./replicated.simulation.cases.ts";
import "./retries.simulation.cases.ts";
import "./scripted.simulation.cases.ts";
import "./suite.simulation.cases.ts";
import "./three-phase.simulation.cases.ts";
import "./timeline.simulation.cases.ts";
import "./tree.simulation.cases.ts";
import "./slow-links.simulation.cases.ts";
