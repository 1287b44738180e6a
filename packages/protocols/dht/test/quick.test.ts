// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./calls/answers.cases.ts";
import "./chord/chord-vectors.cases.ts";
import "./chord/chord.cases.ts";
import "./node/codecs.cases.ts";
import "./drawings.cases.ts";
import "./chord/golden.cases.ts";
import "./identifiers.cases.ts";
import "./kademlia/kademlia-parts.cases.ts";
import "./multicast/multicast.cases.ts";
import "./node/overlay-nodes.cases.ts";
import "./rebalancing/rebalancing.cases.ts";
import "./storage/kept-tombstones.cases.ts";
import "./storage/replica-limits.cases.ts";
import "./routing.cases.ts";
import "./storage/storage.cases.ts";
import "./node/table-node.cases.ts";
import "./calls/write-backlog.cases.ts";
