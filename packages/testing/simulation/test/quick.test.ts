// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./contract.cases.ts";
import "./every-step.cases.ts";
import "./exceptions.cases.ts";
import "./interrupt.cases.ts";
import "./judged.cases.ts";
import "./links.cases.ts";
import "./machines.cases.ts";
import "./network.cases.ts";
import "./nodes.cases.ts";
import "./parts.model.cases.ts";
import "./releases.cases.ts";
import "./simulate.cases.ts";
import "./world.cases.ts";
import "./collection-sizes.cases.ts";
import "./workloads.cases.ts";
import "./slow-calls.cases.ts";
