// These tests mostly wait for other processes, so they run concurrently in one process.
import "./background-jobs.cases.ts";
import "./collaborative-editor.cases.ts";
import "./compose.cases.ts";
import "./connect-hosts.cases.ts";
import "./cron-job.cases.ts";
import "./quick-start.cases.ts";
import "./sharded-bank.cases.ts";
import "./shared-list.cases.ts";
import "./three-machines.cases.ts";
