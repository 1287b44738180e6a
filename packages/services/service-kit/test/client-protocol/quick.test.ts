// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./client/changing-nodes.cases.ts";
import "./client/diverged-nodes.cases.ts";
import "./client/features.cases.ts";
import "./gateway/gateway.cases.ts";
import "./client/link.cases.ts";
import "./client/nodes-of-1x.cases.ts";
import "./gateway/memory.cases.ts";
import "./client/polling.cases.ts";
import "./client/remote-log.cases.ts";
import "./slow-links.cases.ts";
import "./busy-loop.cases.ts";
import "./wire.cases.ts";
import "./gateway/counts.cases.ts";
import "./gateway/drain.cases.ts";
