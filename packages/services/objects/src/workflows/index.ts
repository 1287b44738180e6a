export { defineWorkflow, type WorkflowDefinition } from "./define.ts";
export * from "./errors.ts";
export type { RunControls, WorkflowMethods } from "./methods.ts";
export { listRuns, type ResultOf, resultOf } from "./runs.ts";
export { connectTasks, type WorkflowTasks } from "./tasks.ts";
export type * from "./types.ts";
