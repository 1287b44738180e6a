// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./disk/folder-lock.cases.ts";
import "./journal/journal.process.cases.ts";
