// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./changing-nodes.cases.ts";
import "./features.cases.ts";
import "./gateway.cases.ts";
import "./link.cases.ts";
import "./memory.cases.ts";
import "./polling.cases.ts";
import "./remote-log.cases.ts";
import "./slow-links.cases.ts";
import "./busy-loop.cases.ts";
import "./wire.cases.ts";
import "./counts.cases.ts";
