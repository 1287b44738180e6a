// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./input.cases.ts";
import "./links.cases.ts";
import "./readiness.cases.ts";
import "./syncs.cases.ts";
