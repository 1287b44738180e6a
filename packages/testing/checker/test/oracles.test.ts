// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./eventual/eventual.oracle.cases.ts";
import "./linearizability/linearizability.oracle.cases.ts";
import "./transactions/registers.oracle.cases.ts";
import "./transactions/transactions.oracle.cases.ts";
