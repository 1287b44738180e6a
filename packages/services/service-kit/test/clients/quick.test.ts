// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./calls.cases.ts";
import "./divergence.cases.ts";
import "./failover.cases.ts";
import "./loopback.cases.ts";
