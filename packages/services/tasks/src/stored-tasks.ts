import { type Clock, OptionError, type Wait } from "@coterie/host";
import { Deadline, endsWithin, isDate } from "@coterie/node-kit";
import type {
  Counts,
  ErrorInfo,
  ListMessagesOptions,
  MessageInfo,
  MessageState,
  Queue,
  Queues,
} from "@coterie/queue";
import { type OwningRun, type TraceContext, traceIdIn } from "@coterie/service-blocks/internal";
import { needsReply, type Replies, type ReplyTo } from "./legacy/replies.ts";
import { checkOptions } from "./options.ts";
import { openQueue } from "./queues/open-queue.ts";
import { ignoreMissing } from "./queues/queue-tail.ts";

/** The message for a job in its queue. */
export interface TaskMessage<Input> {
  readonly input: Input;
  /** Earlier releases do not store one. */
  readonly idempotencyKey?: string | undefined;
  /** No caller's schema has accepted the input. Releases up to 0.4.0 do not store this. */
  readonly raw?: true;
  /** The job's schedule skips its runs until this job has ended. Stored only with `raw`. */
  readonly blocksRuns?: true;
  readonly replyTo?: ReplyTo;
  readonly scheduledAt?: Date;
  readonly onChildFailure?: "continue";
  readonly trace?: TraceContext;
  readonly run?: OwningRun;
}

/** `delayed`: waits for its delay or for a retry. `failed`: has used all its attempts. */
export type TaskState = "waiting" | "delayed" | "running" | "failed";

export type TaskReadOptions = Omit<ListMessagesOptions, "state" | "after" | "limit">;

export interface CancelOptions extends Wait {
  /** Also cancels a job that is running, and aborts its signal. Default: false. */
  readonly running?: boolean | undefined;
}

export interface ListTasksOptions extends Omit<ListMessagesOptions, "state"> {
  readonly state: TaskState;
}

/** @deprecated Use `FoundTask`, which `get` and `search` return. */
export interface TaskInfo<Input = unknown> {
  readonly id: number;
  readonly name: string;
  readonly state: TaskState;
  readonly input: Input;
  /** How many times the job has been delivered to a worker, including deliveries that did not fail. */
  readonly attempts: number;
  /** Why the latest attempt has failed. */
  readonly error: string | undefined;
  /** What the handler has thrown in that attempt, with its stack and causes. */
  readonly cause?: ErrorInfo;
  readonly priority: number;
  readonly key: string | undefined;
  /** Undefined for jobs that an earlier release has stored. */
  readonly addedAt: Date | undefined;
  /** The remaining delay. */
  readonly dueInMs: number | undefined;
  /** The node that works on the job. */
  readonly worker: string | undefined;
  /** The job that waits for this job. */
  readonly parent: number | undefined;
  /** How many children the job still waits for. */
  readonly childrenLeft: number;
  /** The run of a workflow that has added the job with `run.task`. */
  readonly run?: { readonly prefix: string; readonly type: string; readonly id: string };
  /** The id of the job's OpenTelemetry trace, if it has one. */
  readonly traceId?: string;
}

export interface TasksPage<Input = unknown> {
  readonly tasks: readonly TaskInfo<Input>[];
  /** Pass this cursor as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
}

export interface TaskCounts extends Readonly<Record<TaskState, number>> {
  readonly isPaused: boolean;
}

const messageStates: Readonly<Record<Exclude<TaskState, "failed">, readonly MessageState[]>> = {
  waiting: ["ready", "blocked"],
  delayed: ["delayed"],
  running: ["held"],
};

const taskStates: Readonly<Record<MessageState, TaskState>> = {
  ready: "waiting",
  blocked: "waiting",
  delayed: "delayed",
  held: "running",
};

const noTasks: TasksPage = { tasks: [], next: undefined };

/** Reads and changes the jobs in the queues. A name without a queue has no jobs. */
export class StoredTasks {
  readonly #clock: Clock;
  readonly #queues: Queues;
  readonly #replies: Replies;

  constructor(clock: Clock, queues: Queues, replies: Replies) {
    this.#clock = clock;
    this.#queues = queues;
    this.#replies = replies;
  }

  async list(name: string, options: ListTasksOptions): Promise<TasksPage> {
    checkOptions("list", options, '{ state: "failed" }');
    const { state, after, limit, ...read } = options;
    if (state !== "failed" && !Object.hasOwn(messageStates, state))
      throw new OptionError(
        `state must be "waiting", "delayed", "running" or "failed", not ${String(state)}.`,
      );
    const time = new Deadline(this.#clock, read);
    const queue = state === "failed" ? await this.deadLettersOf(name, read) : this.#queues.existing(name);
    const wanted = state === "failed" ? undefined : messageStates[state];
    const page = await queue
      ?.list({ ...read, ...time.left, state: wanted, after, limit })
      .catch(ignoreMissing);
    if (page === undefined) return noTasks;
    // Several names may share a dead-letter queue.
    const own = page.messages.filter((message) => wanted !== undefined || message.death?.queue === name);
    return { tasks: own.map(taskOf), next: page.next };
  }

  async counts(name: string, read: TaskReadOptions): Promise<TaskCounts> {
    const countsOf = async (queue: Queue | undefined): Promise<Partial<Counts>> =>
      (await queue?.counts(read).catch(ignoreMissing)) ?? {};
    const [own, dead] = await Promise.all([
      countsOf(this.#queues.existing(name)),
      this.deadLettersOf(name, read).then(countsOf),
    ]);
    const { ready = 0, waiting = 0, delayed = 0, held = 0, isPaused = false } = own;
    const failed = (dead.ready ?? 0) + (dead.waiting ?? 0) + (dead.held ?? 0);
    return { waiting: ready + waiting - delayed, delayed, running: held, failed, isPaused };
  }

  async inspect(id: number, read: TaskReadOptions): Promise<TaskInfo | null> {
    const message = await this.find(id, read);
    return message && taskOf(message);
  }

  /** A string is the option `id`, and needs the name. */
  async cancel(id: number | string, options: CancelOptions, name?: string): Promise<boolean> {
    const { running = false, ...wait } = options;
    if (typeof running !== "boolean")
      throw new OptionError(`running must be true or false, not ${String(running)}.`);
    const time = new Deadline(this.#clock, wait);
    if (typeof id === "string") return this.#cancelByCustomId(name!, id, running, time);
    for (;;) {
      const message = await this.find(id, time.left);
      if (message && name !== undefined && taskOf(message).name !== name) return false;
      if (message === null || (message.state === "held" && !running)) return false;
      const queue = this.#queues.existing(message.queue);
      // If nothing was deleted, the job has started or moved in the meantime.
      const isDeleted =
        message.state === "held"
          ? await queue.cancel!(id, time.left)
          : (await queue.delete([id], time.left)).length > 0;
      if (!isDeleted) continue;
      const { replyTo } = message.body;
      const done = {
        task: taskOf(message).name,
        id,
        attempts: message.attempt,
        hasChildren: message.childrenLeft !== undefined,
      };
      if (needsReply(replyTo))
        await endsWithin(this.#clock, this.#replies.sendCancelled(replyTo, done), time.left);
      return true;
    }
  }

  async #cancelByCustomId(name: string, id: string, held: boolean, time: Deadline): Promise<boolean> {
    const cancelled = await this.#queues.existing(name).cancelByCustomId!(id, { held, ...time.left }).catch(
      ignoreMissing,
    );
    if (cancelled?.length) return true;
    // A failed job is in another queue.
    const life = await this.#queues.history!.find!(name, id, time.left);
    return life?.state === "failed" && this.cancel(life.id, { running: held, ...time.left });
  }

  async reschedule(id: number, due: Date | number, wait: Wait): Promise<boolean> {
    if (isDate(due) && Number.isNaN(due.getTime())) throw new OptionError("reschedule got an invalid date.");
    const time = new Deadline(this.#clock, wait);
    const message = await this.find(id, time.left);
    if (message === null || message.death !== undefined) return false;
    const delayMs = isDate(due) ? Math.max(0, due.getTime() - this.#clock.wall()) : due;
    // With "put", a delayed job stays where it is: first of its key, or aside.
    const keyOrder = message.state === "delayed" ? "put" : "due";
    return this.#queues.existing(message.queue).reschedule(id, delayMs, { ...time.left, keyOrder });
  }

  /** Creates the queue, so that a name can be paused before its first job. */
  async pause(name: string, wait: Wait): Promise<void> {
    const time = new Deadline(this.#clock, wait);
    await (await openQueue(time, this.#queues, name)).pause(time.left);
  }

  async resume(name: string, wait: Wait): Promise<void> {
    await this.#queues.existing(name).resume(wait).catch(ignoreMissing);
  }

  /** Null for messages that are not jobs, such as replies. */
  async find(id: number, read: TaskReadOptions): Promise<MessageInfo<TaskMessage<unknown>> | null> {
    const message = await this.#queues.inspect(id, read);
    return isTaskMessage(message?.body) ? (message as MessageInfo<TaskMessage<unknown>>) : null;
  }

  async deadLettersOf(name: string, read: TaskReadOptions): Promise<Queue | undefined> {
    const options = await this.#queues.existing(name).options(read).catch(ignoreMissing);
    return options?.deadLetters ? this.#queues.existing(options.deadLetters) : undefined;
  }
}

export function isTaskMessage(body: unknown): boolean {
  return Object.hasOwn(body ?? {}, "input");
}

export function runIn(body: unknown): { readonly run?: OwningRun } {
  const run = (body as Partial<TaskMessage<unknown>> | null | undefined)?.run;
  return run ? { run } : {};
}

function taskOf({ id, queue, state, body, attempt, reason, death, ...message }: MessageInfo): TaskInfo {
  return {
    id,
    name: death?.queue ?? queue,
    state: death === undefined ? taskStates[state] : "failed",
    input: (body as Partial<TaskMessage<unknown>> | null | undefined)?.input,
    attempts: death?.attempts ?? attempt,
    error: death?.reason ?? reason,
    ...(message.cause && { cause: message.cause }),
    priority: message.priority,
    key: message.key,
    addedAt: message.putAt,
    dueInMs: message.dueInMs,
    worker: message.heldBy,
    parent: message.parent,
    childrenLeft: message.childrenLeft ?? 0,
    ...runIn(body),
    ...traceIdIn((body as Partial<TaskMessage<unknown>> | null | undefined)?.trace),
  };
}
