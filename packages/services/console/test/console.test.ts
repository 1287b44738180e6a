// Runs these tests in one process, because the start of a process takes longer than most of them.
// Together, they keep its event loop busy for seconds. So a test that acts on a run in real time is serial: the action has 6 seconds.
import "./access.cases.ts";
import "./panels/charts.cases.ts";
import "./panels/cluster.cases.ts";
import "./views/detail.cases.ts";
import "./http/fastify.cases.ts";
import "./panels/job-pages.cases.ts";
import "./panels/jobs.cases.ts";
import "./panels/jobs-and-runs.cases.ts";
import "./views/overview.cases.ts";
import "./panels.cases.ts";
import "./panels/runs.cases.ts";
import "./scans.cases.ts";
