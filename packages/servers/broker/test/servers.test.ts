// Runs these tests in one process, because the start of a process takes longer than most of them. They are serial, because
// they use real time.
import "./amqp1.cases.ts";
import "./damage.cases.ts";
import "./formats.cases.ts";
import "./page.cases.ts";
import "./server.cases.ts";
import "./types.cases.ts";
import "./panels.cases.ts";
import "./admin.cases.ts";
import "./amqp1-management.cases.ts";
import "./mqtt.cases.ts";
