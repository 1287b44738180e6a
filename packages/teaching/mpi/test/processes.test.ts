// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./open-mpi.cases.ts";
import "./run.cases.ts";
