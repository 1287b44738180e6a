// Runs these tests in one process, because the start of a process takes longer than most of them. They are serial, because
// they use real time.
import "./differential.cases.ts";
import "./expiry.cases.ts";
import "./gateway.cases.ts";
import "./locks-elections.cases.ts";
import "./operating.cases.ts";
import "./panels.cases.ts";
import "./ports.cases.ts";
import "./rights.cases.ts";
import "./running.cases.ts";
import "./transfer.cases.ts";
