// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./chord-node.simulation.cases.ts";
import "./damage.simulation.cases.ts";
import "./expiry.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./kademlia.simulation.cases.ts";
import "./multicast.simulation.cases.ts";
import "./survival.simulation.cases.ts";
import "./table.simulation.cases.ts";
import "./recovery.simulation.cases.ts";
import "./reopened.simulation.cases.ts";
import "./slow-links.simulation.cases.ts";
