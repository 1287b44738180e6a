// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./access/acl.cases.ts";
import "./run/configuration.cases.ts";
import "./sessions/connections.cases.ts";
import "./access/digest-md5.cases.ts";
import "./jute.cases.ts";
import "./core/known-bugs.cases.ts";
import "./access/logins.cases.ts";
import "./members/member-changes.cases.ts";
import "./monitoring/monitoring.cases.ts";
import "./run/plan.cases.ts";
import "./watches/reads.cases.ts";
import "./sessions/sessions.cases.ts";
import "./core/stored.cases.ts";
import "./sessions/traffic.cases.ts";
import "./write-batcher.cases.ts";
