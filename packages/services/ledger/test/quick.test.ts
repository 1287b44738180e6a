// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./audit.cases.ts";
import "./damage.cases.ts";
import "./failures.cases.ts";
import "./formats.cases.ts";
import "./key-change.cases.ts";
import "./ledger.cases.ts";
import "./memory.cases.ts";
import "./merkle.cases.ts";
import "./ml-dsa.cases.ts";
import "./model.cases.ts";
import "./notes.cases.ts";
import "./overlaps.cases.ts";
import "./readme.cases.ts";
import "./refused.cases.ts";
import "./stored.cases.ts";
import "./syncs.cases.ts";
import "./witness.cases.ts";
