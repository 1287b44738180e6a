export type { Closable } from "@coterie/node-kit";
export {
  type ConcurrencyLimit,
  createConcurrencyLimit,
  type ErrorInfo,
  FlowConflictError,
} from "@coterie/queue";
export {
  eventStream,
  InvalidInputError,
  NonRetryableError,
  type OutputStream,
  type StandardSchema,
  type StreamEvent,
  type StreamStatus,
} from "@coterie/service-kit/internal";
export type { AddedTask, ChildResult } from "./adding/flows.ts";
export type { AddAllOptions } from "./adding/task-producer.ts";
export { type Act, type Balancer, createBalancer } from "./assignment/balancer.ts";
export * from "./assignment/policies.ts";
export {
  type AnyTaskDefinition,
  type DefinedTask,
  type DefineTaskOptions,
  defineTask,
  type NewTask,
  type TaskDefinition,
  type TaskInput,
  type TaskOutput,
} from "./definition.ts";
export {
  TaskCancelledError,
  TaskFailedError,
  TaskNotFoundError,
  TaskPostponedError,
  TaskTimeoutError,
} from "./errors.ts";
export { createTasks } from "./node-tasks.ts";
export type {
  BalancerOptions,
  CompletedTask,
  FailedTaskContext,
  ScheduleOptions,
  TasksOptions,
  TaskWorkOptions,
  WorkerOptions,
  WorkOptions,
} from "./options.ts";
export type {
  FoundTask,
  FoundTasks,
  SearchTasksOptions,
  StreamOptions,
  TaskAttempt,
  TaskStatus,
} from "./outcomes/task-history.ts";
export type { Schedule, ScheduleInfo, StoredScheduleInfo } from "./schedules/schedules.ts";
export type {
  CancelOptions,
  TaskCounts,
  TaskReadOptions,
  TaskState,
} from "./stored-tasks.ts";
export type { HandlerOf, RunOptions, StoredSchedulesOptions, TasksHandle } from "./tasks-handle.ts";
export type { TaskContext } from "./working/attempts.ts";
