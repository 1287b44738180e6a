export type { LogCase } from "./case.ts";
export { type LogSuiteParts, logSuite, logWorkload, type RegistersLog } from "./log-suite.ts";
export { type Command, type History, Registers } from "./registers.ts";
