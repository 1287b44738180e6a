// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./answers.cases.ts";
import "./chord-vectors.cases.ts";
import "./chord.cases.ts";
import "./codecs.cases.ts";
import "./drawings.cases.ts";
import "./golden.cases.ts";
import "./identifiers.cases.ts";
import "./kademlia-parts.cases.ts";
import "./multicast.cases.ts";
import "./overlay-nodes.cases.ts";
import "./rebalancing.cases.ts";
import "./replica-limits.cases.ts";
import "./routing.cases.ts";
import "./storage.cases.ts";
import "./table-node.cases.ts";
import "./write-backlog.cases.ts";
