import {
  chooseOptions,
  Deadline,
  endsWithin,
  type Host,
  type NoFaults,
  OptionError,
  StoppedError,
  type Storable,
  type Wait,
} from "@coterie/host";
import type { Consumer, Delivery, PutOptions, QueueOptions, Queues } from "@coterie/queue";
import { Assigner } from "./assigner.ts";
import { Attempts, type TaskHandler } from "./attempts.ts";
import type { AddedTask, NewTask } from "./flows.ts";
import { type AddingCall, knownOptions } from "./known-options.ts";
import {
  checkedListener,
  checkHandler,
  checkOptions,
  checkParts,
  type ScheduleOptions,
  type TasksOptions,
  tasksTable,
  type WorkOptions,
} from "./options.ts";
import { Replies } from "./replies.ts";
import { type ScheduleInfo, Schedules } from "./schedules/schedules.ts";
import {
  type ListTasksOptions,
  StoredTasks,
  type TaskCounts,
  type TaskInfo,
  type TaskMessage,
  type TaskReadOptions,
  type TasksPage,
} from "./stored-tasks.ts";
import { type AddAllOptions, TaskProducer } from "./task-producer.ts";
import { TaskWorker } from "./task-worker.ts";
import { UnservedTasks } from "./unserved.ts";

/** How long `close` waits for a schedule that is adding a task. */
const addingMsMax = 1_000;
/** A delay of 31 years, or a timestamp of 2001. */
const timestampMin = 1e12;

/** Options of `run`. `timeoutMs` limits the wait for the output. Default: no limit. */
export interface RunOptions<Progress = unknown> extends Omit<PutOptions, "id"> {
  readonly onProgress?: (progress: Progress) => void;
}

/** Background jobs: any process can add a task, and any process can work on it. */
export interface Tasks extends AsyncDisposable {
  /**
   * Starts a worker for tasks with this name. If the handler throws, the task is retried according to its queue's options. The
   * handler's result is sent to the caller of `run`. A task may run twice if a process crashes while working on it.
   */
  work<Input, Output>(
    name: string,
    handler: TaskHandler<Input, Output>,
    options?: WorkOptions,
  ): Promise<Consumer>;
  /** Adds a task, and resolves with its number once the task is stored. Throws the same errors as a queue's `put`. */
  add<Input, Check = NoFaults>(
    name: string,
    input: Storable<Input, Check>,
    options?: PutOptions,
  ): Promise<number>;
  /** Adds up to 10,000 tasks, all or none. Each has its own name and options, and may have children. Throws like `addFlow`. */
  addAll(tasks: readonly NewTask[], options?: AddAllOptions): Promise<readonly AddedTask[]>;
  /** Adds a task that waits for its children, together with the children. Throws `FlowConflictError`, and like `add`. */
  addFlow(task: NewTask, options?: AddAllOptions): Promise<AddedTask>;
  /** Like `addFlow`, but resolves with the task's output. Throws like `run`. */
  runFlow<Output, Progress = unknown>(
    task: Omit<NewTask, "id">,
    options?: AddAllOptions & Pick<RunOptions<Progress>, "onProgress">,
  ): Promise<Output>;
  /** Adds a task, and resolves with its output. Throws `TaskFailedError`, `TaskCancelledError`, and like `add`. */
  run<Output, Progress = unknown, Input = unknown, Check = NoFaults>(
    name: string,
    input: Storable<Input, Check>,
    options?: RunOptions<Progress>,
  ): Promise<Output>;
  /**
   * Adds a task at the times of a cron pattern. If several processes call this method with the same arguments, each run starts
   * once. Throws `OptionError`, and `NotKeptError` if the input cannot be encoded.
   */
  every<Input, Check = NoFaults>(
    name: string,
    pattern: string,
    input: Storable<Input, Check>,
    options?: ScheduleOptions,
  ): Disposable;
  /**
   * Sets options of the queue with this name for all processes, such as its attempts and limits. Other options are kept.
   * `holdMsMax` limits the duration of each attempt; `timeoutMs` only limits how long this call waits.
   */
  configure(name: string, options: QueueOptions & Wait): Promise<void>;
  /** The schedules of this process, in the order of their declaration. */
  schedules(): readonly ScheduleInfo[];
  /** Lists the tasks of all processes with this name and state, in pages. Throws `OptionError`, and the log's errors. */
  list<Input = unknown>(name: string, options: ListTasksOptions): Promise<TasksPage<Input>>;
  counts(name: string, options?: TaskReadOptions): Promise<TaskCounts>;
  /** Returns a task; null if it is done, was cancelled, or has expired. */
  inspect(id: number, options?: TaskReadOptions): Promise<TaskInfo | null>;
  /**
   * Deletes a task that is not running, and returns whether it did. A caller of `run` gets a `TaskCancelledError`. The queue
   * still remembers the option `id` of the task for its `rememberMs`: `add` with that `id` returns the old number, and adds
   * nothing. To change the time, call `reschedule` instead. To replace the task, add it with a new `id`.
   */
  cancel(id: number, wait?: Wait): Promise<boolean>;
  /**
   * Makes a waiting or delayed task due at a date, or after a delay in milliseconds. Returns whether it did. A number is always
   * a delay; the process warns about a number that looks like a timestamp.
   */
  reschedule(id: number, due: Date | number, wait?: Wait): Promise<boolean>;
  /** Retries a failed task with a fresh set of attempts. Returns false if there is no such failed task. */
  retry(id: number, wait?: Wait): Promise<boolean>;
  /** Retries all failed tasks with this name, and returns their number. */
  retryAll(name: string, wait?: Wait): Promise<number>;
  /** Pauses delivery of tasks with this name until `resume`. Running tasks continue, and you can still add tasks. */
  pause(name: string, wait?: Wait): Promise<void>;
  resume(name: string, wait?: Wait): Promise<void>;
  /**
   * Stops schedules and workers, and waits for the running tasks, like disposing. After `timeoutMs`, or when the signal is
   * aborted, it interrupts them and resolves: their signals are aborted, and they go back to the queue without a failure.
   * Without `timeoutMs` and `signal`, it aborts the signals after five seconds, and waits until the handlers have ended.
   */
  close(wait?: Wait): Promise<void>;
  /**
   * The first half of `close`: stops schedules and workers, and waits for the running tasks in the same way. Calls such as
   * `add` and `run` work until `close`. The result of `createTasks` always has this method.
   */
  drain?(wait?: Wait): Promise<void>;
}

/** Creates tasks on the queues of this host. Tasks with the same name share a queue with that name. Throws `OptionError`. */
export function createTasks(host: Host, queues: Queues, options: TasksOptions = {}): Tasks {
  const { assign } = chooseOptions("createTasks", options, tasksTable);
  checkParts(host, queues);
  return new QueuedTasks(host, queues, assign && new Assigner(host, queues, assign));
}

class QueuedTasks implements Tasks {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #replies: Replies;
  readonly #consumers: Set<Consumer> = new Set();
  readonly #stored: StoredTasks;
  readonly #producer: TaskProducer;
  readonly #schedules: Schedules;
  readonly #assigner: Assigner | null;
  readonly #unserved: UnservedTasks;
  /** While closing, no more workers start, but running handlers may still add tasks. */
  #isClosing = false;
  #isClosed = false;
  #hasWarnedOfTimestamp = false;

  constructor(host: Host, queues: Queues, assigner: Assigner | null) {
    this.#host = host;
    this.#assigner = assigner;
    this.#queues = queues;
    this.#unserved = new UnservedTasks(host, queues);
    this.#replies = new Replies(host, queues);
    this.#stored = new StoredTasks(host.clock, queues, this.#replies);
    this.#producer = new TaskProducer(host.clock, queues, this.#replies);
    this.#schedules = new Schedules(host.clock, queues, (text) => this.#warn(text));
  }

  /** A lost run must be reported even on a host that shows no warnings. */
  #warn(text: string): void {
    if (this.#host.warn) this.#host.warn(text);
    else process.emitWarning(text, "CoterieWarning");
  }

  async work<Input, Output>(
    name: string,
    handler: TaskHandler<Input, Output>,
    options: WorkOptions = {},
  ): Promise<Consumer> {
    checkHandler(name, handler);
    checkOptions("work", options, "{ concurrency: 4 }");
    const { startTimeoutMs, ...own } = knownOptions("work", options);
    const queue = await this.#queues.open<TaskMessage<Input>>(name, { timeoutMs: startTimeoutMs });
    if (this.#isClosing) throw stopped();
    const attempts = new Attempts(name, this.#replies);
    const handle = (message: Delivery<TaskMessage<Input>>): Promise<unknown> =>
      attempts.run(handler, message);
    const { weight: _, ...others } = own;
    const consumer = this.#assigner?.work(queue, handle, own) ?? queue.notify(handle, others);
    const worker: Consumer = new TaskWorker(this.#host, consumer, attempts, () =>
      this.#consumers.delete(worker),
    );
    this.#consumers.add(worker);
    return worker;
  }

  async add(name: string, input: unknown, options: PutOptions = {}): Promise<number> {
    return this.#producer.add(name, input, this.#checkAdding("add", options, "{ delayMs: 1_000 }"));
  }

  async addAll(tasks: readonly NewTask[], options: AddAllOptions = {}): Promise<readonly AddedTask[]> {
    return this.#producer.addAll(tasks, this.#checkAdding("addAll", options));
  }

  async addFlow(task: NewTask, options: AddAllOptions = {}): Promise<AddedTask> {
    return (await this.#producer.addAll([task], this.#checkAdding("addFlow", options)))[0]!;
  }

  async run<Output, Progress>(
    name: string,
    input: unknown,
    given: RunOptions<Progress> = {},
  ): Promise<Output> {
    const { onProgress, ...options } = this.#checkAdding("run", given);
    return (await this.#producer.run(name, input, options, checkedListener(onProgress))) as Output;
  }

  async runFlow<Output, Progress>(task: NewTask, given: RunOptions<Progress> = {}): Promise<Output> {
    const { onProgress, ...options } = this.#checkAdding("runFlow", given);
    // The output of a known task goes to its first caller.
    if (task?.id !== undefined) throw new OptionError("runFlow takes no id: add the flow with addFlow.");
    return (await this.#producer.runFlow(task, options, checkedListener(onProgress))) as Output;
  }

  /** Returns the options that the call knows. */
  #checkAdding<Options extends object>(
    call: AddingCall,
    options: Options,
    example = "{ timeoutMs: 10_000 }",
  ): Options {
    checkOptions(call, options, example);
    if (this.#isClosed) throw stopped();
    return knownOptions(call, options);
  }

  async configure(name: string, options: QueueOptions & Wait): Promise<void> {
    checkOptions("configure", options, "{ concurrencyMax: 5 }");
    await this.#queues.open(name, knownOptions("configure", options));
  }

  every(name: string, pattern: string, input: unknown, options?: ScheduleOptions): Disposable {
    if (options !== undefined) checkOptions("every", options, '{ timeZone: "Europe/Vienna" }');
    if (this.#isClosing) throw stopped();
    return this.#schedules.declare(name, pattern, input, options);
  }

  schedules(): readonly ScheduleInfo[] {
    return this.#schedules.list();
  }

  list<Input>(name: string, options: ListTasksOptions): Promise<TasksPage<Input>> {
    return this.#stored.list(name, options) as Promise<TasksPage<Input>>;
  }

  counts(name: string, options: TaskReadOptions = {}): Promise<TaskCounts> {
    return this.#stored.counts(name, options);
  }

  inspect(id: number, options: TaskReadOptions = {}): Promise<TaskInfo | null> {
    return this.#stored.inspect(id, options);
  }

  cancel(id: number, wait: Wait = {}): Promise<boolean> {
    return this.#stored.cancel(id, wait);
  }

  reschedule(id: number, due: Date | number, wait: Wait = {}): Promise<boolean> {
    if (typeof due === "number" && due >= timestampMin && !this.#hasWarnedOfTimestamp) {
      this.#hasWarnedOfTimestamp = true;
      this.#warn(
        `reschedule got a delay of ${due} ms for task ${id}, which is more than 30 years. If the number is a timestamp, pass new Date(timestamp).`,
      );
    }
    return this.#stored.reschedule(id, due, wait);
  }

  retry(id: number, wait: Wait = {}): Promise<boolean> {
    return this.#stored.retry(id, wait);
  }

  retryAll(name: string, wait: Wait = {}): Promise<number> {
    return this.#stored.retryAll(name, wait);
  }

  pause(name: string, wait: Wait = {}): Promise<void> {
    return this.#stored.pause(name, wait);
  }

  resume(name: string, wait: Wait = {}): Promise<void> {
    return this.#stored.resume(name, wait);
  }

  async drain(wait: Wait = {}): Promise<void> {
    checkOptions("drain", wait, "{ timeoutMs: 8_000 }");
    const time = new Deadline(this.#host.clock, wait);
    this.#isClosing = true;
    this.#unserved[Symbol.dispose]();
    this.#replies.limitRetries();
    const { clock } = this.#host;
    const adding = { ...time.left, timeoutMs: Math.min(addingMsMax, time.timeoutMs) };
    const added = endsWithin(clock, this.#schedules.stop(), adding);
    await Promise.all([added, ...[...this.#consumers].map((consumer) => consumer.close(time.left))]);
  }

  async close(wait: Wait = {}): Promise<void> {
    checkOptions("close", wait, "{ timeoutMs: 8_000 }");
    const time = new Deadline(this.#host.clock, wait);
    await this.drain(wait);
    this.#isClosed = true;
    this.#assigner?.[Symbol.dispose]();
    await this.#replies.dispose(stopped, time);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function stopped(): StoppedError {
  return new StoppedError("The tasks were closed on this node.");
}
