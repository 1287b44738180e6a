// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./caches/caches.cases.ts";
import "./calls.cases.ts";
import "./limits.cases.ts";
import "./locks/locker.cases.ts";
import "./machine.cases.ts";
import "./model.cases.ts";
import "./overlaps.cases.ts";
import "./clients/requests.cases.ts";
import "./rights/rights-machine.cases.ts";
import "./stored.cases.ts";
