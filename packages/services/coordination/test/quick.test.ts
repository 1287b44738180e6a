// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./caches.cases.ts";
import "./calls.cases.ts";
import "./limits.cases.ts";
import "./locker.cases.ts";
import "./machine.cases.ts";
import "./model.cases.ts";
import "./overlaps.cases.ts";
import "./requests.cases.ts";
import "./rights-machine.cases.ts";
import "./stored.cases.ts";
