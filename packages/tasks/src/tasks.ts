import { type Cancel, chooseOptions, type Host, StoppedError, type Wait } from "@coterie/host";
import type { Consumer, Delivery, PutOptions, Queues } from "@coterie/queue";
import { Batcher } from "@coterie/service-kit";
import { values } from "@coterie/state-machine";
import { Assigner } from "./assigner.ts";
import {
  checkHandler,
  checkListener,
  checkOptions,
  checkParts,
  type TasksOptions,
  tasksTable,
  type WorkOptions,
} from "./options.ts";
import { RemainingTime } from "./remaining-time.ts";
import { Replies, type ReplyTo } from "./replies.ts";
import { schedule, timesOf } from "./schedule.ts";
import {
  type ListTasksOptions,
  StoredTasks,
  type TaskCounts,
  type TaskInfo,
  type TaskMessage,
  type TaskReadOptions,
  type TasksPage,
} from "./stored-tasks.ts";

const inputs = values<unknown>();

/** A task, as passed to its handler. */
export interface Task<Input = unknown> {
  readonly input: Input;
  /** The task's id, which is the same for every attempt. Use the id to make the work idempotent. */
  readonly id: number;
  /** The number of the attempt, starting at 1. */
  readonly attempt: number;
  /** Aborted when the task may have been redelivered to another worker, or when `close` interrupts it. */
  readonly signal: AbortSignal;
  /** Reports progress to the caller of `run`. If there are many reports, only the latest are sent. */
  readonly progress: (progress: unknown) => void;
}

/** Options of `run`. `timeoutMs` limits the wait for the output. Default: no limit. */
export interface RunOptions<Progress = unknown> extends Omit<PutOptions, "id"> {
  readonly onProgress?: (progress: Progress) => void;
}

export interface ScheduleOptions {
  /** For example `Europe/Vienna`. Default: the time zone of the process. */
  readonly timeZone?: string;
}

/** A schedule that this process has declared with `every`. */
export interface ScheduleInfo {
  readonly name: string;
  readonly pattern: string;
  readonly timeZone: string;
  readonly input: unknown;
  /** Undefined if the pattern has no further time. */
  readonly nextRun: Date | undefined;
}

/** Background jobs: any process can add a task, and any process can work on it. */
export interface Tasks extends AsyncDisposable {
  /**
   * Starts a worker for tasks with this name. If the handler throws, the task is retried according to its queue's options. The
   * handler's result is sent to the caller of `run`. A task may be done twice if a process dies while working on it.
   */
  work<Input, Output>(
    name: string,
    handler: (task: Task<Input>) => Output | Promise<Output>,
    options?: WorkOptions,
  ): Promise<Consumer>;
  /** Adds a task, and resolves with its number once the task is stored. Throws the same errors as a queue's `put`. */
  add(name: string, input: unknown, options?: PutOptions): Promise<number>;
  /** Adds a task, and resolves with its output. Throws `TaskFailedError`, `TaskCancelledError`, and like `add`. */
  run<Output, Progress = unknown>(
    name: string,
    input: unknown,
    options?: RunOptions<Progress>,
  ): Promise<Output>;
  /**
   * Adds a task at the times of a cron pattern. If several processes call this method with the same arguments, each run starts
   * once. Throws `OptionError`, and `NotKeptError` if the input cannot be encoded.
   */
  every(name: string, pattern: string, input: unknown, options?: ScheduleOptions): Disposable;
  /** The schedules of this process, in the order of their declaration. */
  schedules(): readonly ScheduleInfo[];
  /** Lists the tasks of all processes with this name and state, in pages. Throws `OptionError`, and the log's errors. */
  list<Input = unknown>(name: string, options: ListTasksOptions): Promise<TasksPage<Input>>;
  counts(name: string, options?: TaskReadOptions): Promise<TaskCounts>;
  /** Returns a task; null if it is done, was cancelled, or has expired. */
  inspect(id: number, options?: TaskReadOptions): Promise<TaskInfo | null>;
  /** Deletes a task that is not running, and returns whether it did. A caller of `run` gets a `TaskCancelledError`. */
  cancel(id: number, wait?: Wait): Promise<boolean>;
  /** Makes a waiting or delayed task due after `delayMs` from now, and returns whether it did. */
  reschedule(id: number, delayMs: number, wait?: Wait): Promise<boolean>;
  /** Gives a failed task all its attempts again, and returns whether it did. */
  retry(id: number, wait?: Wait): Promise<boolean>;
  /** Retries all failed tasks with this name, and returns their number. */
  retryAll(name: string, wait?: Wait): Promise<number>;
  /** No process gets further tasks with this name until `resume`. Running tasks continue, and tasks can be added. */
  pause(name: string, wait?: Wait): Promise<void>;
  resume(name: string, wait?: Wait): Promise<void>;
  /**
   * Stops schedules and workers, and waits for the running tasks, like disposing. After `timeoutMs`, or when the signal is
   * aborted, it interrupts them and resolves: their signals are aborted, and they go back to the queue without a failure.
   */
  close(wait?: Wait): Promise<void>;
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
  readonly #schedules: Map<Cancel, () => ScheduleInfo> = new Map();
  readonly #assigner: Assigner | null;
  /** While closing, no more workers start, but running handlers may still add tasks. */
  #isClosing = false;
  #isClosed = false;

  constructor(host: Host, queues: Queues, assigner: Assigner | null) {
    this.#host = host;
    this.#assigner = assigner;
    this.#queues = queues;
    this.#replies = new Replies(host, queues);
    this.#stored = new StoredTasks(host.clock, queues, this.#replies);
  }

  async work<Input, Output>(
    name: string,
    handler: (task: Task<Input>) => Output | Promise<Output>,
    options: WorkOptions = {},
  ): Promise<Consumer> {
    checkHandler(name, handler);
    checkOptions("work", options, "{ concurrency: 4 }");
    const { startTimeoutMs, ...own } = options;
    const queue = await this.#queues.open<TaskMessage<Input>>(name, { timeoutMs: startTimeoutMs });
    if (this.#isClosing) throw stopped();
    const handle = async (message: Delivery<TaskMessage<Input>>): Promise<void> => {
      const { id, attempt, signal, body } = message;
      const { input, replyTo } = body;
      // Sends one report at a time. The next report contains the latest progress from the meantime.
      const reports =
        replyTo && new Batcher({ send: (all) => this.#replies.sendProgress(replyTo, all.at(-1)) });
      const progress = (latest: unknown): void => reports?.add(latest);
      const output = await handler({ input, id, attempt, signal, progress });
      // An interrupted task is done again, and its handler may have returned early.
      if (signal.reason instanceof StoppedError) return;
      // The output is sent before the task is acknowledged. Otherwise, it would be lost if the process died in between.
      if (replyTo !== undefined)
        await this.#replies.sendOutput(replyTo, output, { task: name, id, attempts: attempt });
    };
    const { weight: _, ...others } = own;
    return this.#keep(this.#assigner?.work(queue, handle, own) ?? queue.notify(handle, others));
  }

  /** Keeps a consumer until it has been disposed of. */
  #keep(consumer: Consumer): Consumer {
    const kept: Consumer = {
      get running() {
        return consumer.running;
      },
      closed: consumer.closed,
      close: async (wait) => {
        await consumer.close(wait);
        this.#consumers.delete(kept);
      },
      [Symbol.asyncDispose]: () => kept.close(),
    };
    this.#consumers.add(kept);
    return kept;
  }

  async add(name: string, input: unknown, options: PutOptions = {}): Promise<number> {
    checkOptions("add", options, "{ delayMs: 1_000 }");
    if (this.#isClosed) throw stopped();
    const time = new RemainingTime(this.#host.clock, options);
    const queue = await time.open<TaskMessage<unknown>>(this.#queues, name);
    return queue.put({ input }, { ...options, ...time.left });
  }

  async run<Output, Progress>(
    name: string,
    input: unknown,
    given: RunOptions<Progress> = {},
  ): Promise<Output> {
    checkOptions("run", given, "{ timeoutMs: 10_000 }");
    const { onProgress, ...options } = given;
    checkListener(onProgress);
    if (this.#isClosed) throw stopped();
    const time = new RemainingTime(this.#host.clock, options);
    const queue = await time.open<TaskMessage<unknown>>(this.#queues, name);
    const put = (replyTo: ReplyTo): Promise<number> =>
      queue.put({ input, replyTo }, { ...options, ...time.left });
    const listener = onProgress as ((progress: unknown) => void) | undefined;
    return (await this.#replies.ask(name, put, listener, time)) as Output;
  }

  every(name: string, pattern: string, input: unknown, options: ScheduleOptions = {}): Disposable {
    checkOptions("every", options, '{ timeZone: "Europe/Vienna" }');
    if (this.#isClosing) throw stopped();
    // Throws now if the input cannot be encoded, because there is no caller at the scheduled time.
    inputs.encode(input);
    const { timeZone } = options;
    const cancel = schedule(this.#host.clock, pattern, timeZone, (at) => {
      // Other processes with the same schedule use the same id.
      const id = `every ${pattern} ${at.toISOString()}`;
      this.add(name, input, { id, timeoutMs: 60_000 }).catch(() => {});
    });
    this.#schedules.set(cancel, () => ({
      name,
      pattern,
      timeZone: timeZone ?? new Intl.DateTimeFormat().resolvedOptions().timeZone,
      input,
      nextRun: timesOf(pattern, timeZone)(new Date(this.#host.clock.wall())) ?? undefined,
    }));
    return {
      [Symbol.dispose]: () => {
        this.#schedules.delete(cancel);
        cancel();
      },
    };
  }

  schedules(): readonly ScheduleInfo[] {
    return [...this.#schedules.values()].map((describe) => describe());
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

  reschedule(id: number, delayMs: number, wait: Wait = {}): Promise<boolean> {
    return this.#stored.reschedule(id, delayMs, wait);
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

  async close(wait: Wait = {}): Promise<void> {
    checkOptions("close", wait, "{ timeoutMs: 8_000 }");
    const time = new RemainingTime(this.#host.clock, wait);
    this.#isClosing = true;
    this.#replies.limitRetries();
    for (const cancel of this.#schedules.keys()) cancel();
    this.#schedules.clear();
    await Promise.all([...this.#consumers].map((consumer) => consumer.close(time.left)));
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
