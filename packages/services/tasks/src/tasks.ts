import type { Storable, Wait } from "@coterie/host";
import type { NoFaults } from "@coterie/node-kit";
import type { Consumer, PutOptions, QueueOptions } from "@coterie/queue";
import type { AddedTask } from "./adding/flows.ts";
import type { AddAllOptions } from "./adding/task-producer.ts";
import type { NewTask } from "./definition.ts";
import type { ScheduleOptions, WorkOptions } from "./options.ts";
import type { Schedule, ScheduleInfo, StoredScheduleInfo } from "./schedules/schedules.ts";
import type { ListTasksOptions, TaskCounts, TaskInfo, TaskReadOptions, TasksPage } from "./stored-tasks.ts";
import type { TaskHandler } from "./working/attempts.ts";

export interface StoredSchedulesOptions extends Wait {
  /** Lists only the schedules of jobs with this name. Default: all that the client's token may read. */
  readonly name?: string | undefined;
}

/** Options of `run`. `timeoutMs` limits the wait for the output. Default: no limit. */
export interface RunOptions<Progress = unknown> extends Omit<PutOptions, "id" | "replace" | "delayMsMax"> {
  readonly onProgress?: (progress: Progress) => void;
}

/** @deprecated Use `TasksHandle`, which also takes definitions, and has `get`, `result`, `stream` and `search`. */
export interface Tasks extends AsyncDisposable {
  /**
   * Starts a worker for jobs with this name. If the handler throws, the job is retried according to its queue's options. The
   * handler's result is sent to the caller of `run`. A job may run twice if a process crashes while working on it.
   */
  work<Input, Output>(
    name: string,
    handler: TaskHandler<Input, Output>,
    options?: WorkOptions,
  ): Promise<Consumer>;
  /** Adds a job, and resolves with its number once the job is stored. Throws the same errors as a queue's `put`. */
  add<Input, Check = NoFaults>(
    name: string,
    input: Storable<Input, Check>,
    options?: PutOptions,
  ): Promise<number>;
  /** Adds up to 10,000 jobs, all or none. Each has its own name and options, and may have children. Throws like `addFlow`. */
  addAll(tasks: readonly NewTask[], options?: AddAllOptions): Promise<readonly AddedTask[]>;
  /** Adds a job that waits for its children, together with the children. Throws `FlowConflictError`, and like `add`. */
  addFlow(task: NewTask, options?: AddAllOptions): Promise<AddedTask>;
  /** Like `addFlow`, but resolves with the job's output. Throws like `run`. */
  runFlow<Output, Progress = unknown>(
    task: Omit<NewTask, "id">,
    options?: AddAllOptions & Pick<RunOptions<Progress>, "onProgress">,
  ): Promise<Output>;
  /** Adds a job, and resolves with its output. Throws `TaskFailedError`, `TaskCancelledError`, and like `add`. */
  run<Output, Progress = unknown, Input = unknown, Check = NoFaults>(
    name: string,
    input: Storable<Input, Check>,
    options?: RunOptions<Progress>,
  ): Promise<Output>;
  /**
   * Adds a job at the times of a cron pattern. If several processes call this method with the same arguments, each run starts
   * once. On a node, the schedule ends with its process. A client stores it: see the option `stored`. Throws `OptionError`, and
   * `NotKeptError` if the input cannot be encoded.
   */
  every<Input, Check = NoFaults>(
    name: string,
    pattern: string,
    input: Storable<Input, Check>,
    options?: ScheduleOptions,
  ): Schedule;
  /**
   * Sets options of the queue with this name for all processes, such as its attempts and limits. Other options are kept.
   * `holdMsMax` limits the duration of each attempt; `timeoutMs` only limits how long this call waits.
   */
  configure(name: string, options: QueueOptions & Wait): Promise<void>;
  /** The schedules of this process, in the order of their declaration. */
  schedules(): readonly ScheduleInfo[];
  /** The stored schedules of all processes, sorted by name and id. The tasks of `openCluster` always have this method. */
  storedSchedules?(options?: StoredSchedulesOptions): Promise<readonly StoredScheduleInfo[]>;
  /**
   * Removes a stored schedule, and stops it in this process. Returns whether there was such a schedule. The next call of `every`
   * stores it again. The tasks of `openCluster` always have this method.
   */
  removeSchedule?(name: string, id: string, wait?: Wait): Promise<boolean>;
  /** @deprecated Use `search({ name, status })`. It returns the newest job first, and this call the next to start. */
  list<Input = unknown>(name: string, options: ListTasksOptions): Promise<TasksPage<Input>>;
  counts(name: string, options?: TaskReadOptions): Promise<TaskCounts>;
  /** @deprecated Use `get`, which also finds jobs that have ended. */
  inspect(id: number, options?: TaskReadOptions): Promise<TaskInfo | null>;
  /**
   * Deletes a job that is not running, and returns whether it did. A caller of `run` gets a `TaskCancelledError`. The queue
   * still remembers the option `id` of the job for its `rememberMs`: `add` with that `id` returns the old number, and adds
   * nothing. To change the time, call `reschedule` instead. To replace the job, add it with `replace`.
   */
  cancel(id: number, wait?: Wait): Promise<boolean>;
  /**
   * Makes a waiting or delayed job due at a date, or after a delay in milliseconds. Returns whether it did. A number is always
   * a delay; the process warns about a number that looks like a timestamp.
   */
  reschedule(id: number, due: Date | number, wait?: Wait): Promise<boolean>;
  /** Retries a failed job with a fresh set of attempts. Returns false if there is no such failed job. */
  retry(id: number, wait?: Wait): Promise<boolean>;
  /** Retries all failed jobs with this name, and returns their number. */
  retryAll(name: string, wait?: Wait): Promise<number>;
  /** Pauses delivery of jobs with this name until `resume`. Running jobs continue, and you can still add jobs. */
  pause(name: string, wait?: Wait): Promise<void>;
  resume(name: string, wait?: Wait): Promise<void>;
  /**
   * Stops workers and the schedules that are not stored, and waits for the running jobs, like disposing. After `timeoutMs`, or when the signal is
   * aborted, it interrupts them and resolves: their signals are aborted, and they go back to the queue without a failure.
   * Without `timeoutMs` and `signal`, it aborts the signals after five seconds, and waits until the handlers have ended.
   * So a handler that awaits this call must pass `timeoutMs`.
   */
  close(wait?: Wait): Promise<void>;
  /**
   * The first half of `close`: stops schedules and workers, and waits for the running jobs in the same way. Calls such as
   * `add` and `run` work until `close`. The result of `createTasks` always has this method.
   */
  drain?(wait?: Wait): Promise<void>;
}
