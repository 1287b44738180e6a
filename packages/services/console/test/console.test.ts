// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./access.cases.ts";
import "./charts.cases.ts";
import "./cluster.cases.ts";
import "./detail.cases.ts";
import "./fastify.cases.ts";
import "./job-pages.cases.ts";
import "./jobs.cases.ts";
import "./jobs-and-runs.cases.ts";
import "./overview.cases.ts";
import "./panels.cases.ts";
import "./runs.cases.ts";
import "./scans.cases.ts";
