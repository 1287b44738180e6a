// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./eventual.oracle.cases.ts";
import "./linearizability.oracle.cases.ts";
import "./registers.oracle.cases.ts";
import "./transactions.oracle.cases.ts";
