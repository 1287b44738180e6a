// Runs these tests in one process, because the start of a process takes longer than most of them. They are serial, because
// they use real time.
import "./core/differential.cases.ts";
import "./import/import-batches.cases.ts";
import "./import/import.cases.ts";
import "./members/lost-disk.cases.ts";
import "./members/observers.cases.ts";
import "./monitoring/operation.cases.ts";
import "./access/ports.cases.ts";
import "./members/reconfig.cases.ts";
import "./sessions/server.cases.ts";
import "./monitoring/panels.cases.ts";
import "./run/console.cases.ts";
