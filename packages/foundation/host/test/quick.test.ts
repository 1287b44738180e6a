// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./browser.cases.ts";
import "./cluster-guard.cases.ts";
import "./cluster-identity.cases.ts";
import "./clusters.cases.ts";
import "./copies.cases.ts";
import "./create-host.cases.ts";
import "./folder.model.cases.ts";
import "./gc-credit.cases.ts";
import "./guard-memory.cases.ts";
import "./part-stack.cases.ts";
import "./remembered-addresses.cases.ts";
import "./reserve.cases.ts";
import "./settings.cases.ts";
import "./failing-ports.cases.ts";
import "./closing.cases.ts";
import "./monitoring.cases.ts";
