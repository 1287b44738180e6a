// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./damage.simulation.cases.ts";
import "./deployment.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./map/deletions.simulation.cases.ts";
import "./map/upgrade.simulation.cases.ts";
import "./map/neighbors.simulation.cases.ts";
import "./membership/crashes.simulation.cases.ts";
import "./membership/follow.simulation.cases.ts";
import "./membership/membership-node.simulation.cases.ts";
import "./membership/new-members.simulation.cases.ts";
import "./membership/one-way.simulation.cases.ts";
import "./networks.simulation.cases.ts";
import "./replaced.simulation.cases.ts";
import "./reopened.simulation.cases.ts";
import "./seeds/failing-ports.cases.ts";
import "./mistakes.simulation.cases.ts";
import "./membership/monitoring.simulation.cases.ts";
