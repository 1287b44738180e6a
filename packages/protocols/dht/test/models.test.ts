// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./chord.model.cases.ts";
import "./multicast-costs.cases.ts";
import "./siblings.model.cases.ts";
import "./tables.cases.ts";
