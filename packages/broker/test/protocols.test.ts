// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./amqp1-management.cases.ts";
import "./mqtt.cases.ts";
import "./mqtt-state.cases.ts";
