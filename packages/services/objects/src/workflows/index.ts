export { defineWorkflow, type WorkflowDefinition, type WorkflowMethods } from "./define.ts";
export * from "./errors.ts";
export { listRuns, type ResultOf, resultOf } from "./runs.ts";
export { connectTasks, type WorkflowTasks } from "./tasks.ts";
export type * from "./types.ts";
