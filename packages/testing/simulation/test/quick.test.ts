// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./contract.cases.ts";
import "./every-step.cases.ts";
import "./plan/exceptions.cases.ts";
import "./interrupt.cases.ts";
import "./plan/judged.cases.ts";
import "./network/links.cases.ts";
import "./world/machines.cases.ts";
import "./network/network.cases.ts";
import "./world/nodes.cases.ts";
import "./parts.model.cases.ts";
import "./world/releases.cases.ts";
import "./plan/simulate.cases.ts";
import "./world/warnings.cases.ts";
import "./world/world.cases.ts";
import "./collection-sizes.cases.ts";
import "./workloads.cases.ts";
import "./network/slow-calls.cases.ts";
