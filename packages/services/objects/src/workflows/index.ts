export { defineWorkflow, type WorkflowDefinition } from "./define.ts";
export * from "./errors.ts";
export type { RunControls, WorkflowMethods } from "./methods.ts";
export { type ListRunsOptions, listRuns, type ResultOf, resultOf } from "./runs.ts";
export { type FoundRun, type RunPage, type SearchRunsOptions, searchRuns } from "./search.ts";
export { connectTasks, type WorkflowTasks } from "./tasks.ts";
export type * from "./types.ts";
