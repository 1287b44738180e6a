// Runs these tests in one process, because the start of a process takes longer than most of them. They are serial, because
// they use real time.
import "./kv/differential.cases.ts";
import "./lease-expiry.cases.ts";
import "./gateway.cases.ts";
import "./locks/locks-elections.cases.ts";
import "./run/operating.cases.ts";
import "./panels.cases.ts";
import "./ports.cases.ts";
import "./access/rights.cases.ts";
import "./run/running.cases.ts";
import "./run/admitting.cases.ts";
import "./maintenance/transfer.cases.ts";
