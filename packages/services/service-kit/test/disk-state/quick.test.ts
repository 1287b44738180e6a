// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./descriptors.cases.ts";
import "./folder-hold.cases.ts";
import "./row-cache.cases.ts";
import "./syncs.cases.ts";
