// Runs these tests in one process, because the start of a process takes longer than most of them. They are serial, because
// they use real time.
import "./differential.cases.ts";
import "./import-batches.cases.ts";
import "./import.cases.ts";
import "./lost-disk.cases.ts";
import "./observers.cases.ts";
import "./operation.cases.ts";
import "./ports.cases.ts";
import "./reconfig.cases.ts";
import "./server.cases.ts";
import "./panels.cases.ts";
