import { Deadline, errorText, type Host, StoppedError } from "@coterie/node-kit";
import { hookOf, ownHandler } from "@coterie/node-kit/internal";
import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Consumer, Delivery, PutOptions, Queue, QueueOptions, Queues } from "@coterie/queue";
import { NamedQueue } from "@coterie/queue/internal";
import { type StreamEvent, traceOption } from "@coterie/service-kit/internal";
import type { AddedTask } from "./adding/flows.ts";
import { type AddAllOptions, TaskProducer } from "./adding/task-producer.ts";
import type { Assigner } from "./assignment/assigner.ts";
import {
  type AnyTaskDefinition,
  checkInput,
  hasInputSchema,
  isDefinition,
  type NewTask,
  nameOf,
  withScheduleDefaults,
} from "./definition.ts";
import { type AddingCall, knownOptions, refuseLoneTimeout } from "./known-options.ts";
import {
  checkedListener,
  checkHandler,
  checkOptions,
  checkScheduleInput,
  type ScheduleOptions,
  type TaskWorkOptions,
} from "./options.ts";
import { reportCompletion } from "./outcomes/completion-hook.ts";
import { consumeFailures, failureQueueOf } from "./outcomes/failure-hook.ts";
import {
  type FoundTask,
  type FoundTasks,
  type Lookup,
  lookupOf,
  type SearchTasksOptions,
  type StreamOptions,
  TaskHistory,
} from "./outcomes/task-history.ts";
import { TaskOutcomes } from "./outcomes/task-outcomes.ts";
import { asDeclared, type ConfigureOptions, configure } from "./queues/queue-settings.ts";
import { TaskRetries } from "./retries/task-retries.ts";
import {
  type Schedule,
  type ScheduleInfo,
  Schedules,
  type StoredScheduleInfo,
  type Storing,
} from "./schedules/schedules.ts";
import {
  type CancelOptions,
  StoredTasks,
  type TaskCounts,
  type TaskMessage,
  type TaskReadOptions,
} from "./stored-tasks.ts";
import type { RunOptions, StoredSchedulesOptions, TasksHandle } from "./tasks-handle.ts";
import { Attempts, type TaskContext, timestampMin } from "./working/attempts.ts";
import { HandlerThreads } from "./working/handler-threads.ts";
import { TaskWorker } from "./working/task-worker.ts";
import { UnservedTasks } from "./working/unserved.ts";

type Named = string | AnyTaskDefinition;
type Due = Date | number;

/** What differs between a node and a client. */
export interface TasksParts {
  readonly assigner?: Assigner | null;
  readonly storing?: Storing | undefined;
}

/** The tasks of one process. */
export class QueuedTasks implements TasksHandle {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #outcomes: TaskOutcomes;
  readonly #consumers: Set<Consumer> = new Set();
  readonly #stored: StoredTasks;
  readonly #retries: TaskRetries;
  readonly #history: TaskHistory;
  readonly #producer: TaskProducer;
  readonly #schedules: Schedules;
  readonly #assigner: Assigner | null;
  readonly #unserved: UnservedTasks;
  /** While closing, no more workers start, but running handlers may still add jobs. */
  #isClosing = false;
  #isClosed = false;

  constructor(host: Host, queues: Queues, { assigner = null, storing }: TasksParts) {
    this.#host = host;
    this.#assigner = assigner;
    this.#queues = queues;
    this.#unserved = new UnservedTasks(host, queues);
    this.#outcomes = new TaskOutcomes(host, queues);
    this.#stored = new StoredTasks(host.clock, queues);
    this.#retries = new TaskRetries(host, queues, this.#stored);
    this.#history = new TaskHistory(host.clock, queues, this.#outcomes);
    this.#producer = new TaskProducer(host, queues, this.#outcomes);
    this.#schedules = new Schedules(host, queues, (text) => this.#warn(text), storing);
  }

  /** A lost run must be reported even on a host that shows no warnings. */
  #warn(text: string): void {
    this.#host.warn(text);
    if ("simulated" in this.#host.warn) process.emitWarning(text, "CoterieWarning");
  }

  async work(
    task: Named,
    handler: ((task: TaskContext<never>) => unknown) | URL,
    options: TaskWorkOptions<never, never> = {},
  ): Promise<Consumer> {
    const start = (): Promise<Consumer> => this.#startWorker(task, handler, options);
    const first = await start();
    return hookOf(this.#host).reloader?.consumer(`the worker of ${nameOf(task)}`, first, start) ?? first;
  }

  async #startWorker(
    task: Named,
    handler: ((task: TaskContext<never>) => unknown) | URL,
    options: TaskWorkOptions<never, never>,
  ): Promise<Consumer> {
    const name = nameOf(task);
    checkHandler(name, handler);
    checkOptions("work", options, "{ concurrency: 4 }");
    const { startTimeoutMs: timeoutMs, onCompleted, ...own } = knownOptions("work", options);
    const onFailure = isDefinition(task) ? task.onFailure : undefined;
    if (onFailure !== undefined && typeof onFailure !== "function")
      throw new OptionError(`onFailure must be a function, not ${String(onFailure)}.`);
    if (onCompleted !== undefined && typeof onCompleted !== "function")
      throw new OptionError(`onCompleted must be a function, not ${String(onCompleted)}.`);
    const threads = typeof handler === "function" ? undefined : new HandlerThreads(this.#host, name, handler);
    let withdraw: (() => void) | undefined;
    try {
      if (threads) await threads.start(timeoutMs);
      const open = (queue: string, settings?: QueueOptions): Promise<Queue<TaskMessage<never>>> =>
        this.#queues.open(queue, { ...settings, timeoutMs });
      const failures =
        onFailure && (await open(failureQueueOf(name), { attemptsMax: Number.POSITIVE_INFINITY }));
      const settings = {
        ...(isDefinition(task) && task.queueOptions),
        ...(failures && { failureQueue: failures.name }),
      };
      const queue = await open(name, isDefinition(task) ? asDeclared(settings) : settings);
      if (this.#isClosing) throw this.#stopped();
      const attempts = new Attempts(this.#host, task, traceOption(options) === false, own.retryAfterMs);
      const run = typeof handler === "function" ? handler : threads!.run;
      const handle = ownHandler((message: Delivery<TaskMessage<never>>) => {
        const output = attempts.run(run, message);
        if (onCompleted) reportCompletion(attempts, message, output, onCompleted);
        return output;
      });
      const { weight: _, ...others } = own;
      // Another worker may have opened the queue since, so the limits must be declared before the first request for jobs.
      if (isDefinition(task)) withdraw = NamedQueue.declare(queue, settings);
      const consumers = [this.#assigner?.work(queue, handle, own) ?? queue.notify(handle, others)];
      if (failures)
        consumers.push(consumeFailures(this.#host, failures, onFailure, own.concurrency ?? 1, attempts.warn));
      const worker: Consumer = new TaskWorker(this.#host, consumers, attempts, async () => {
        withdraw?.();
        if (threads) await threads.close();
        this.#consumers.delete(worker);
      });
      this.#consumers.add(worker);
      return worker;
    } catch (error) {
      withdraw?.();
      void threads?.close();
      throw error;
    }
  }

  async add(task: Named, input: unknown, options: PutOptions = {}): Promise<number> {
    const known = this.#checkAdding("add", options, "{ delayMs: 1_000 }");
    return this.#producer.add(task, input, known, traceOption(options) || undefined);
  }

  async addAll(tasks: readonly NewTask[], options: AddAllOptions = {}): Promise<readonly AddedTask[]> {
    return this.#producer.addAll(tasks, this.#checkAdding("addAll", options), undefined);
  }

  async addFlow(task: NewTask, options: AddAllOptions = {}): Promise<AddedTask> {
    const known = this.#checkAdding("addFlow", options);
    return (await this.#producer.addAll([task], known, traceOption(options) || undefined))[0]!;
  }

  async run<Output, Progress>(
    task: Named,
    input: unknown,
    given: RunOptions<Progress> = {},
  ): Promise<Output> {
    if ((given as PutOptions | null)?.replace)
      throw new OptionError("run cannot replace a job. Call add with replace, and wait with result(id).");
    const { onProgress, ...options } = this.#checkAdding("run", given);
    return (await this.#producer.run(task, input, options, checkedListener(onProgress))) as Output;
  }

  async runFlow<Output, Progress>(task: NewTask, given: RunOptions<Progress> = {}): Promise<Output> {
    const { onProgress, ...options } = this.#checkAdding("runFlow", given);
    // The output of a known job goes to its first caller.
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
    if (this.#isClosed) throw this.#stopped();
    return knownOptions(call, options);
  }

  async configure(task: Named, options: ConfigureOptions & Wait = {}): Promise<void> {
    checkOptions("configure", options, "{ concurrencyMax: 5 }");
    refuseLoneTimeout(task, options);
    const { signal, timeoutMs, ...given } = knownOptions("configure", options);
    const time = new Deadline(this.#host.clock, { signal, timeoutMs });
    await configure(this.#queues, task, given, time);
  }

  every(task: Named, pattern: string, input?: unknown, options?: ScheduleOptions): Schedule {
    const start = (): Schedule => this.#startSchedule(task, pattern, input, options);
    return hookOf(this.#host).reloader?.schedule(nameOf(task), options?.id, start) ?? start();
  }

  #startSchedule(task: Named, pattern: string, input: unknown, options?: ScheduleOptions): Schedule {
    if (options !== undefined) checkOptions("every", options, '{ timeZone: "Europe/Vienna" }');
    if (this.#isClosing) throw this.#stopped();
    const name = nameOf(task);
    // A schema says what an input is.
    if (options === undefined && !hasInputSchema(task)) checkScheduleInput(name, input);
    checkInput(task, input)?.catch((error) =>
      this.#warn(`The jobs of the schedule ${JSON.stringify(pattern)} will fail. ${errorText(error)}`),
    );
    return this.#schedules.declare(
      name,
      pattern,
      input,
      withScheduleDefaults(task, options),
      !hasInputSchema(task),
    );
  }

  schedules(): readonly ScheduleInfo[] {
    return this.#schedules.list();
  }

  async storedSchedules(options: StoredSchedulesOptions = {}): Promise<readonly StoredScheduleInfo[]> {
    checkOptions("storedSchedules", options, '{ name: "report" }');
    const { name, all, ...wait } = knownOptions("storedSchedules", options);
    return this.#schedules.listStored({ name: name && nameOf(name), all }, wait);
  }

  async runSchedule(task: Named, id: string, wait: Wait = {}): Promise<number> {
    checkOptions("runSchedule", wait, "{ timeoutMs: 10_000 }");
    return this.#schedules.run(nameOf(task), id, wait);
  }

  async removeSchedule(task: Named, id: string, wait: Wait = {}): Promise<boolean> {
    checkOptions("removeSchedule", wait, "{ timeoutMs: 10_000 }");
    return this.#schedules.remove(nameOf(task), id, wait);
  }

  counts(task: Named, options: TaskReadOptions = {}): Promise<TaskCounts> {
    return this.#stored.counts(nameOf(task), options);
  }

  get<Input, Output>(...args: Lookup<TaskReadOptions>): Promise<FoundTask<Input, Output> | null> {
    return this.#history.get(args) as Promise<FoundTask<Input, Output> | null>;
  }

  result<Output>(...args: Lookup<Wait>): Promise<Output> {
    return this.#history.result(args) as Promise<Output>;
  }

  search<Input, Output>(options: SearchTasksOptions = {}): Promise<FoundTasks<Input, Output>> {
    return this.#history.search(options) as Promise<FoundTasks<Input, Output>>;
  }

  stream<Chunk>(...args: Lookup<StreamOptions>): AsyncIterable<StreamEvent<Chunk>> {
    return this.#history.stream(args) as AsyncIterable<StreamEvent<Chunk>>;
  }

  async cancel(...args: Lookup<CancelOptions>): Promise<boolean> {
    const { name, id, options } = lookupOf("cancel", args);
    return this.#stored.cancel(id, options, name);
  }

  async reschedule(
    ...args: [number, Due, (Wait | undefined)?] | [Named, number | string, Due, (Wait | undefined)?]
  ): Promise<boolean> {
    const at = typeof args[0] === "number" || args.length < 3 ? 1 : 2;
    const due = args[at] as Due;
    if (typeof due === "number" && due >= timestampMin)
      throw new OptionError(
        `reschedule got a delay of ${due} ms, which is more than 30 years. If the number is a timestamp, pass new Date(timestamp).`,
      );
    return this.#change("reschedule", args.toSpliced(at, 1) as Lookup<Wait>, (id, wait) =>
      this.#stored.reschedule(id, due, wait),
    );
  }

  retry(...args: Lookup<Wait>): Promise<boolean> {
    return this.#change("retry", args, (id, wait) => this.#retries.retry(id, wait));
  }

  /** Calls `change` with the job's number. Returns false if the name has no such job. */
  async #change(
    call: "retry" | "reschedule",
    args: Lookup<Wait>,
    change: (id: number, wait: Wait) => Promise<boolean>,
  ): Promise<boolean> {
    if (typeof args[0] === "number") return change(args[0], (args[1] ?? {}) as Wait);
    const { name, id, options } = lookupOf(call, args);
    const time = new Deadline(this.#host.clock, options);
    const job = await this.#history.get([name!, id, time.left]);
    return job !== null && change(job.id, time.left);
  }

  retryAll(task: Named, wait: Wait = {}): Promise<number> {
    return this.#retries.retryAll(nameOf(task), wait);
  }

  pause(task: Named, wait: Wait = {}): Promise<void> {
    return this.#stored.pause(nameOf(task), wait);
  }

  resume(task: Named, wait: Wait = {}): Promise<void> {
    return this.#stored.resume(nameOf(task), wait);
  }

  async drain(wait: Wait = {}): Promise<void> {
    checkOptions("drain", wait, "{ timeoutMs: 8_000 }");
    const time = new Deadline(this.#host.clock, wait);
    this.#isClosing = true;
    this.#unserved[Symbol.dispose]();
    const added = this.#schedules.stop(time);
    await Promise.all([added, ...[...this.#consumers].map((consumer) => consumer.close(time.left))]);
  }

  async close(wait: Wait = {}): Promise<void> {
    checkOptions("close", wait, "{ timeoutMs: 8_000 }");
    await this.drain(wait);
    this.#isClosed = true;
    this.#assigner?.[Symbol.dispose]();
    this.#outcomes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #stopped(): StoppedError {
    const state = this.#isClosed
      ? "closed on this node"
      : "drained on this node, so they start no more workers or schedules";
    return new StoppedError(`The tasks were ${state}.`);
  }
}
