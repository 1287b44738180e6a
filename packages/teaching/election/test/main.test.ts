// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./cores.cases.ts";
import "./messages.cases.ts";
import "./reactions.cases.ts";
