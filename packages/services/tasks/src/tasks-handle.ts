import type { NoFaults, Storable } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Consumer, PutOptions } from "@coterie/queue";
import type { OutputStream, StreamEvent } from "@coterie/service-kit/internal";
import type { AddedTask } from "./adding/flows.ts";
import type { AddAllOptions } from "./adding/task-producer.ts";
import type {
  AnyTaskDefinition,
  DefinedTask,
  NewTask,
  ParsedInput,
  TaskInput,
  TaskOutput,
} from "./definition.ts";
import type { ScheduleOptions, TaskWorkOptions } from "./options.ts";
import type { FoundTask, FoundTasks, SearchTasksOptions, StreamOptions } from "./outcomes/task-history.ts";
import type { ConfigureOptions } from "./queues/queue-settings.ts";
import type { Schedule, ScheduleInfo, StoredScheduleInfo } from "./schedules/schedules.ts";
import type { CancelOptions, TaskCounts, TaskReadOptions } from "./stored-tasks.ts";
import type { TaskContext } from "./working/attempts.ts";

/**
 * `Defined` for a call with a definition, and `Named` for a call with a name, for which the compiler infers the constraint.
 * With overloads, the compiler would explain a wrong input as a wrong first argument.
 */
type Either<Definition, Defined, Named> = AnyTaskDefinition extends Definition ? Named : Defined;

/** Options of `run`. `timeoutMs` limits the wait for the output. Default: no limit. */
export interface RunOptions<Progress = unknown> extends Omit<PutOptions, "id" | "replace" | "delayMsMax"> {
  readonly onProgress?: (progress: Progress) => void;
}

export interface StoredSchedulesOptions extends Wait {
  /** Lists only the schedules of this job. Default: all that the client's token may read. */
  readonly name?: string | AnyTaskDefinition | undefined;
  /** Also lists the schedules that end with their processes. Default: false. */
  readonly all?: boolean | undefined;
}

/** The handler of a defined job, for a function in another file: `const handler: HandlerOf<typeof email> = …`. */
export type HandlerOf<Definition extends AnyTaskDefinition> = (
  task: TaskContext<ParsedInput<Definition>>,
) => TaskOutput<Definition> | Promise<TaskOutput<Definition>>;

/**
 * The tasks of a node or a client. Each call takes a definition in place of a name, and infers its types from it. Only the
 * library creates a handle, and a release may add members. For a fake, name the members that you use: `Pick<TasksHandle, "add">`.
 */
export interface TasksHandle extends AsyncDisposable {
  /**
   * Starts a worker. If the handler throws, the job is retried according to its queue's options. A job may run twice if a
   * process crashes while working on it. With a definition, the call also sets the definition's options of the queue. With a URL as
   * the handler, worker threads run the default export of that module.
   */
  work<Input, Output, Definition extends AnyTaskDefinition = AnyTaskDefinition>(
    task: string | Definition,
    handler:
      | Either<Definition, HandlerOf<Definition>, (task: TaskContext<Input>) => Output | Promise<Output>>
      | URL,
    options?: TaskWorkOptions<
      Either<Definition, TaskInput<Definition>, NoInfer<Input>>,
      Either<Definition, TaskOutput<Definition>, NoInfer<Output>>
    >,
  ): Promise<Consumer>;
  /** Adds a job, and resolves with its id once it is stored. Throws `InvalidInputError`, and like a queue's `put`. */
  add<Input, Check = NoFaults, Definition extends AnyTaskDefinition = AnyTaskDefinition>(
    task: string | Definition,
    input: Storable<Either<Definition, TaskInput<Definition>, Input>, Check>,
    options?: PutOptions,
  ): Promise<number>;
  /** Adds up to 10,000 jobs, all or none. Each has its own name and options, and may have children. Throws like `addFlow`. */
  addAll(tasks: readonly NewTask[], options?: AddAllOptions): Promise<readonly AddedTask[]>;
  /** Adds a job that waits for its children, together with the children. Throws `FlowConflictError`, and like `add`. */
  addFlow(task: NewTask, options?: AddAllOptions): Promise<AddedTask>;
  /** Adds a job, and resolves with its output. Throws `TaskFailedError`, `TaskCancelledError`, and like `add`. */
  run<
    Output,
    Progress = unknown,
    Input = unknown,
    Check = NoFaults,
    Definition extends AnyTaskDefinition = AnyTaskDefinition,
  >(
    task: string | Definition,
    input: Storable<Either<Definition, TaskInput<Definition>, Input>, Check>,
    options?: RunOptions<Progress>,
  ): Promise<Either<Definition, TaskOutput<Definition>, Output>>;
  /** Like `addFlow`, but resolves with the job's output. Throws like `run`. */
  runFlow<Output, Progress = unknown>(
    task: Omit<NewTask, "id"> & Partial<Pick<DefinedTask<Output>, "definition">>,
    options?: AddAllOptions & Pick<RunOptions<Progress>, "onProgress">,
  ): Promise<Output>;
  /** Schedules a job that needs no input. */
  every<Definition extends AnyTaskDefinition>(
    task: string | (Definition & (undefined extends TaskInput<Definition> ? unknown : never)),
    pattern: string,
    input?: undefined,
    options?: ScheduleOptions,
  ): Schedule;
  /**
   * Adds a job at the times of a cron pattern. If several processes call this method with the same arguments, each run starts
   * once. On a node, the schedule ends with its process. A client stores it: see the option `stored`. Throws `OptionError`,
   * `InvalidInputError`, and `NotKeptError` if the input cannot be encoded.
   */
  every<Input, Check = NoFaults, Definition extends AnyTaskDefinition = AnyTaskDefinition>(
    task: string | Definition,
    pattern: string,
    input: Storable<Either<Definition, TaskInput<Definition>, Input>, Check>,
    options?: ScheduleOptions,
  ): Schedule;
  /**
   * Sets options of the job's queue for all processes. The given ones hold until the definition changes them. Without
   * options, the definition's values apply again. Other options are kept.
   * `holdMsMax` limits the duration of each attempt; `timeoutMs` only limits how long this call waits.
   */
  configure(task: string | AnyTaskDefinition, options?: ConfigureOptions & Wait): Promise<void>;
  /** The schedules of this process, in the order of their declaration. */
  schedules(): readonly ScheduleInfo[];
  /** The stored schedules of all processes, sorted by name and id. */
  storedSchedules(options?: StoredSchedulesOptions): Promise<readonly StoredScheduleInfo[]>;
  /** Adds a job of a schedule now, and returns its number. */
  runSchedule(task: string | AnyTaskDefinition, id: string, wait?: Wait): Promise<number>;
  /** Removes a stored schedule, and stops it in this process. Returns whether there was such a schedule. The next `every` stores it again. */
  removeSchedule(task: string | AnyTaskDefinition, id: string, wait?: Wait): Promise<boolean>;
  counts(task: string | AnyTaskDefinition, options?: TaskReadOptions): Promise<TaskCounts>;
  /** Returns a job in any state; null if it is unknown, or has ended and is no longer kept. */
  get(id: number, options?: TaskReadOptions): Promise<FoundTask | null>;
  /**
   * Also returns null if the job has another name. A string is the option `id` of `add`, also in the other calls that take an id.
   * It means the unfinished job with that id, or else the one that was added last.
   */
  get<Definition extends AnyTaskDefinition>(
    task: string | Definition,
    id: number | string,
    options?: TaskReadOptions,
  ): Promise<FoundTask<TaskInput<Definition>, TaskOutput<Definition>> | null>;
  /**
   * Waits until a job has ended, by default without a time limit, and resolves with its output. Throws `TaskFailedError`,
   * `TaskCancelledError`, `TaskNotFoundError` and `TimeoutError`.
   */
  result(id: number, wait?: Wait): Promise<unknown>;
  result<Definition extends AnyTaskDefinition>(
    task: string | Definition,
    id: number | string,
    wait?: Wait,
  ): Promise<TaskOutput<Definition>>;
  /** Finds queued and finished jobs, newest first, in pages. */
  search<Definition extends AnyTaskDefinition>(
    options?: SearchTasksOptions<Definition>,
  ): Promise<FoundTasks<TaskInput<Definition>, TaskOutput<Definition>>>;
  /**
   * Reads what a job's handler writes, until the job has ended in any way. The stream's `status` then says how. The
   * iteration throws `TaskNotFoundError`, and the signal's reason.
   */
  stream<Chunk = unknown>(id: number, options?: StreamOptions): OutputStream<StreamEvent<Chunk>>;
  stream<Chunk = unknown>(
    task: string | AnyTaskDefinition,
    id: number | string,
    options?: StreamOptions,
  ): OutputStream<StreamEvent<Chunk>>;
  /**
   * Deletes a job, and returns whether it did. It cancels a running job only with `running: true`. Callers of `run` and
   * `result` get a `TaskCancelledError`. The queue still remembers the job's option `id` for its `rememberMs`.
   */
  cancel(task: string | AnyTaskDefinition, id: number | string, options?: CancelOptions): Promise<boolean>;
  /** The same, for a job of any name. */
  cancel(id: number, options?: CancelOptions): Promise<boolean>;
  /** Makes a waiting or delayed job due at a date, or after a delay in milliseconds. Returns whether it did. Throws `OptionError` for a number that looks like a timestamp. */
  reschedule(
    task: string | AnyTaskDefinition,
    id: number | string,
    due: Date | number,
    wait?: Wait,
  ): Promise<boolean>;
  /** The same, for a job of any name. */
  reschedule(id: number, due: Date | number, wait?: Wait): Promise<boolean>;
  /** Retries a failed job with a fresh set of attempts. Returns false if its dead-letter queue has no such job. */
  retry(task: string | AnyTaskDefinition, id: number | string, wait?: Wait): Promise<boolean>;
  /** The same, for a job of any name. */
  retry(id: number, wait?: Wait): Promise<boolean>;
  /** Retries all failed jobs with this name, and returns their number. */
  retryAll(task: string | AnyTaskDefinition, wait?: Wait): Promise<number>;
  /** Pauses delivery of jobs with this name until `resume`. Running jobs continue, and you can still add jobs. */
  pause(task: string | AnyTaskDefinition, wait?: Wait): Promise<void>;
  resume(task: string | AnyTaskDefinition, wait?: Wait): Promise<void>;
  /**
   * Stops workers and the schedules that are not stored, and waits for the running jobs, like disposing. After `timeoutMs`, or when
   * the signal is aborted, it interrupts them and resolves: their signals are aborted, and they go back to the queue without a
   * failure. Without `timeoutMs` and `signal`, it aborts the signals after five seconds, and waits until the handlers have ended.
   * So a handler that awaits this call must pass `timeoutMs`.
   */
  close(wait?: Wait): Promise<void>;
  /** The first half of `close`: stops schedules and workers, and waits for the running jobs. `add` and `run` still work. */
  drain(wait?: Wait): Promise<void>;
}
