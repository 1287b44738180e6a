// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./chord/chord.model.cases.ts";
import "./multicast/multicast-costs.cases.ts";
import "./storage/siblings.model.cases.ts";
import "./calls/tables.cases.ts";
