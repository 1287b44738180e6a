// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./chord/chord-node.simulation.cases.ts";
import "./storage/concurrent-writes.simulation.cases.ts";
import "./storage/damage.simulation.cases.ts";
import "./storage/expiry.simulation.cases.ts";
import "./node/interrupted.simulation.cases.ts";
import "./kademlia/kademlia.simulation.cases.ts";
import "./multicast/multicast.simulation.cases.ts";
import "./rebalancing/absences.simulation.cases.ts";
import "./rebalancing/survival.simulation.cases.ts";
import "./rebalancing/recovery.simulation.cases.ts";
import "./rebalancing/stand-in.simulation.cases.ts";
import "./node/reopened.simulation.cases.ts";
import "./calls/slow-links.simulation.cases.ts";
import "./node/mistakes.simulation.cases.ts";
import "./node/settings.simulation.cases.ts";
import "./rebalancing/leaving.simulation.cases.ts";
