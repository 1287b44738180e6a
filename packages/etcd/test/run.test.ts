// Servers that start from command lines. The tests are serial, because they use real time.
import "./running.cases.ts";
import "./transfer.cases.ts";
