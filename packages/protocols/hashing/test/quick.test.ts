// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./bounded-loads.cases.ts";
import "./hash.cases.ts";
import "./history.cases.ts";
import "./ketama.cases.ts";
import "./migration.cases.ts";
import "./picture.cases.ts";
import "./ring-reference.cases.ts";
import "./small-rings.cases.ts";
import "./callbacks.cases.ts";
