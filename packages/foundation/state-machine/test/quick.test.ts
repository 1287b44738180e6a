// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./sessions/bounds.cases.ts";
import "./formats.cases.ts";
import "./on-disk.cases.ts";
import "./simple/releases.cases.ts";
import "./repairs.cases.ts";
import "./sessions/replica.cases.ts";
import "./simple/simple.cases.ts";
import "./simple/state-image.cases.ts";
import "./simple/large.cases.ts";
import "./snapshot-records.cases.ts";
import "./topics.cases.ts";
import "./values.cases.ts";
import "./callbacks.cases.ts";
import "./service/service-machine.cases.ts";
