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
} from "@coterie/service-blocks/internal";
export * from "./assignment/policies.ts";
export type { Task, TaskContext } from "./attempts.ts";
export { type Act, type Balancer, createBalancer } from "./balancer.ts";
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
export type { AddedTask, ChildResult } from "./flows.ts";
export { createTasks } from "./node-tasks.ts";
export type {
  BalancerOptions,
  CompletedTask,
  FailedTask,
  FailedTaskContext,
  ScheduleOptions,
  TasksOptions,
  TaskWorkOptions,
  WorkerOptions,
  WorkOptions,
} from "./options.ts";
export type { Schedule, ScheduleInfo, StoredScheduleInfo } from "./schedules/schedules.ts";
export type {
  CancelOptions,
  ListTasksOptions,
  TaskCounts,
  TaskInfo,
  TaskReadOptions,
  TaskState,
  TasksPage,
} from "./stored-tasks.ts";
export type {
  FoundTask,
  FoundTasks,
  SearchTasksOptions,
  StreamOptions,
  TaskAttempt,
  TaskRecord,
  TaskRecordState,
  TaskRecordsPage,
  TaskStatus,
} from "./task-history.ts";
export type { AddAllOptions } from "./task-producer.ts";
export type {
  RunOptions,
  StoredSchedulesOptions,
  Tasks,
} from "./tasks.ts";
export type { HandlerOf, TasksHandle } from "./tasks-handle.ts";
