// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./balance.cases.ts";
import "./contract.cases.ts";
import "./movement.cases.ts";
