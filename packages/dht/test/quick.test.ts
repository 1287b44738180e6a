// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./chord.cases.ts";
import "./chord-vectors.cases.ts";
import "./drawings.cases.ts";
import "./golden.cases.ts";
import "./identifiers.cases.ts";
import "./kademlia-parts.cases.ts";
import "./multicast.cases.ts";
import "./rebalancing.cases.ts";
import "./replica-limits.cases.ts";
import "./routing.cases.ts";
import "./storage.cases.ts";
