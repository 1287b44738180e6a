// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./folder-lock.cases.ts";
import "./journal.process.cases.ts";
