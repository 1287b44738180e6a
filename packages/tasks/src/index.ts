export * from "./assignment/policies.ts";
export { type Act, type Balancer, createBalancer } from "./balancer.ts";
export { TaskCancelledError, TaskFailedError } from "./errors.ts";
export type { BalancerOptions, TasksOptions, WorkerOptions, WorkOptions } from "./options.ts";
export type {
  ListTasksOptions,
  TaskCounts,
  TaskInfo,
  TaskReadOptions,
  TaskState,
  TasksPage,
} from "./stored-tasks.ts";
export {
  createTasks,
  type RunOptions,
  type ScheduleInfo,
  type ScheduleOptions,
  type Task,
  type Tasks,
} from "./tasks.ts";
