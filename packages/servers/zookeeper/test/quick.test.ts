// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./acl.cases.ts";
import "./configuration.cases.ts";
import "./connections.cases.ts";
import "./digest-md5.cases.ts";
import "./jute.cases.ts";
import "./known-bugs.cases.ts";
import "./logins.cases.ts";
import "./member-changes.cases.ts";
import "./model.cases.ts";
import "./monitoring.cases.ts";
import "./plan.cases.ts";
import "./reads.cases.ts";
import "./sessions.cases.ts";
import "./stored.cases.ts";
import "./traffic.cases.ts";
import "./write-batcher.cases.ts";
