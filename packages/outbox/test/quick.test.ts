// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./postgres.cases.ts";
import "./sqlite.cases.ts";
