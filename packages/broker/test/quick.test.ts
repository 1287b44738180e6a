// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./amqp1-ends.cases.ts";
import "./checkpoints.cases.ts";
import "./connections.cases.ts";
import "./delays.cases.ts";
import "./deliveries.cases.ts";
import "./delivery-limit.cases.ts";
import "./disk-machine.cases.ts";
import "./links.cases.ts";
import "./machine.cases.ts";
import "./model.cases.ts";
import "./mqtt-model.cases.ts";
import "./removing.cases.ts";
import "./replicas.cases.ts";
import "./requests.cases.ts";
import "./stored.cases.ts";
import "./traffic.cases.ts";
