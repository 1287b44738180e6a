// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./audit/audit.cases.ts";
import "./audit/damage.cases.ts";
import "./close.cases.ts";
import "./faults/failures.cases.ts";
import "./formats.cases.ts";
import "./signatures/key-change.cases.ts";
import "./memory.cases.ts";
import "./merkle.cases.ts";
import "./witnesses/ml-dsa.cases.ts";
import "./shared/model.cases.ts";
import "./signatures/notes.cases.ts";
import "./faults/overlaps.cases.ts";
import "./readme.cases.ts";
import "./refused.cases.ts";
import "./stored.cases.ts";
import "./syncs.cases.ts";
import "./witnesses/witness.cases.ts";
