// Runs these tests in one process, because the start of a process takes longer than most of them. They are serial, because
// they use real time.
import "./amqp1/amqp1.cases.ts";
import "./storage/damage.cases.ts";
import "./conversion.cases.ts";
import "./run/page.cases.ts";
import "./amqp/types.cases.ts";
import "./panels.cases.ts";
import "./access/admin.cases.ts";
import "./amqp1/amqp1-management.cases.ts";
import "./mqtt/mqtt.cases.ts";
