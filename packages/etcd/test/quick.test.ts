// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./accounts.cases.ts";
import "./call.cases.ts";
import "./connection.cases.ts";
import "./copying.cases.ts";
import "./flags.cases.ts";
import "./frames.cases.ts";
import "./interrupted.cases.ts";
import "./large.cases.ts";
import "./maintenance.cases.ts";
import "./meanwhile.cases.ts";
import "./members.cases.ts";
import "./model.cases.ts";
import "./stored.cases.ts";
import "./watch-rules.cases.ts";
import "./watches.cases.ts";
import "./monitoring.cases.ts";
