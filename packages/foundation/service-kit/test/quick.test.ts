// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./admission.cases.ts";
import "./changing-nodes.cases.ts";
import "./gateway.cases.ts";
import "./input.cases.ts";
import "./keeper.cases.ts";
import "./late-answers.cases.ts";
import "./link.cases.ts";
import "./log.cases.ts";
import "./overlaps.cases.ts";
import "./remote-log.cases.ts";
import "./row-cache.cases.ts";
import "./sessions.cases.ts";
import "./slow-links.cases.ts";
import "./streams.cases.ts";
import "./syncs.cases.ts";
