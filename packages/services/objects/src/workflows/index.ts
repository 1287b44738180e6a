export { eventStream } from "@coterie/service-blocks/internal";
export { defineWorkflow, type WorkflowDefinition } from "./define.ts";
export * from "./errors.ts";
export type { RunControls, WorkflowMethods } from "./methods.ts";
export { type ListRunsOptions, listRuns, type ResultOf, resultOf } from "./runs.ts";
export { type FoundRun, type RunPage, type SearchRunsOptions, searchRuns } from "./search.ts";
export { type RunStreamEvent, type StreamOptions, streamOf } from "./streams.ts";
export { connectTasks, type WorkflowTasks } from "./tasks.ts";
export type * from "./types.ts";
