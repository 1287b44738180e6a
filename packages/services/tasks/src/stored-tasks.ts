import { Deadline, isDate } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import type { Counts, ListMessagesOptions, MessageInfo, Queue, Queues } from "@coterie/queue";
import { dueDate } from "@coterie/queue/internal";
import type { OwningRun, TraceContext } from "@coterie/service-kit/internal";
import { openQueue } from "./queues/open-queue.ts";
import { ignoreMissing } from "./queues/queue-tail.ts";

/** A stored job may name a real queue for replies here. Its caller has stopped since, so it gets none. */
export interface ReplyTo {
  readonly queue: string;
  readonly epoch: number | string;
  /** With the marker's queue: 1 if the caller listens to progress. */
  readonly call: number;
}

/** No node has an empty id, so this is no node's queue. */
const markerQueue = "replies.";

export const awaitedMarker = (hasListener: boolean): ReplyTo => ({
  queue: markerQueue,
  epoch: 0,
  call: Number(hasListener),
});

export const awaitsProgress = (to: ReplyTo | undefined): boolean =>
  to?.queue === markerQueue && to.call === 1;

/** The message for a job in its queue. */
export interface TaskMessage<Input> {
  readonly input: Input;
  /** A stored job may lack it. */
  readonly idempotencyKey?: string | undefined;
  /** No caller's schema has accepted the input. A stored job without this field counts as checked. */
  readonly raw?: true;
  /** The job's schedule skips its runs until this job has ended. Stored only with `raw`. */
  readonly blocksRuns?: true;
  /** Set if a caller of `run` has added the job. */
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

export interface TaskCounts extends Readonly<Record<TaskState, number>> {
  readonly isPaused: boolean;
}

/** Reads and changes the jobs in the queues. A name without a queue has no jobs. */
export class StoredTasks {
  readonly #clock: Clock;
  readonly #queues: Queues;

  constructor(clock: Clock, queues: Queues) {
    this.#clock = clock;
    this.#queues = queues;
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

  /** A string is the option `id`, and needs the name. */
  async cancel(id: number | string, options: CancelOptions, name?: string): Promise<boolean> {
    const { running = false, ...wait } = options;
    if (typeof running !== "boolean")
      throw new OptionError(`running must be true or false, not ${String(running)}.`);
    const time = new Deadline(this.#clock, wait);
    if (typeof id === "string") return this.#cancelByCustomId(name!, id, running, time);
    for (;;) {
      const message = await this.find(id, time.left);
      if (message && name !== undefined && (message.death?.queue ?? message.queue) !== name) return false;
      if (message === null || (message.state === "held" && !running)) return false;
      const queue = this.#queues.existing(message.queue);
      // If nothing was deleted, the job has started or moved in the meantime.
      const isDeleted =
        message.state === "held"
          ? await queue.cancel(id, time.left)
          : (await queue.delete([id], time.left)).length > 0;
      if (isDeleted) return true;
    }
  }

  async #cancelByCustomId(name: string, id: string, held: boolean, time: Deadline): Promise<boolean> {
    const cancelled = await this.#queues
      .existing(name)
      .cancelByCustomId(id, { held, ...time.left })
      .catch(ignoreMissing);
    if (cancelled?.length) return true;
    // A failed job is in another queue.
    const life = await this.#queues.history.find(name, id, time.left);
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
    const date = isDate(due) && { [dueDate]: due };
    return this.#queues.existing(message.queue).reschedule(id, delayMs, { ...time.left, keyOrder, ...date });
  }

  /** Creates the queue, so that a name can be paused before its first job. */
  async pause(name: string, wait: Wait): Promise<void> {
    const time = new Deadline(this.#clock, wait);
    await (await openQueue(time, this.#queues, name)).pause(time.left);
  }

  async resume(name: string, wait: Wait): Promise<void> {
    await this.#queues.existing(name).resume(wait).catch(ignoreMissing);
  }

  /** Null for messages that are not jobs. */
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
