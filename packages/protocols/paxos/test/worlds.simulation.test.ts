// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./agreement.simulation.cases.ts";
import "./crash-points.simulation.cases.ts";
import "./slow-links.simulation.cases.ts";
import "./overload.simulation.cases.ts";
