import { StoppedError, withoutContext } from "@coterie/host";
import type { Delivery } from "@coterie/queue";
import { type ChildResult, childResultOf } from "./flows.ts";
import type { Replies } from "./replies.ts";
import type { TaskMessage } from "./stored-tasks.ts";

/** A task, as passed to its handler. */
export interface Task<Input = unknown> {
  readonly input: Input;
  /** The task's id, which is the same for every attempt. Use the id to make the work idempotent. */
  readonly id: number;
  /**
   * How many times the task has been delivered to a worker, starting at 1. This includes deliveries that a worker returned
   * without a failure, so it can exceed `attemptsMax`, which counts only failures.
   */
  readonly attempt: number;
  /**
   * Aborted when the task may have been redelivered to another worker, or when the worker stops. If the handler has read
   * this property, its result is then ignored, and the task is done again.
   */
  readonly signal: AbortSignal;
  /** Reports progress to the caller of `run`. If there are many reports, only the latest are sent. */
  readonly progress: (progress: unknown) => void;
  /** How the children of this task have ended, in the order in which they were given. */
  readonly children: readonly ChildResult[];
  /** For a task of a schedule with `catchUp`: the time of the pattern that the task was added for. */
  readonly scheduledAt?: Date;
}

export type TaskHandler<Input, Output = unknown> = (task: Task<Input>) => Output | Promise<Output>;

/** The signal of one attempt. It is created when the handler reads it: only such a handler can stop early. */
class AttemptSignal {
  readonly #message: Delivery;
  #stopped: AbortController | undefined;
  #isStopped = false;
  signal: AbortSignal | undefined;

  constructor(message: Delivery) {
    this.#message = message;
  }

  read(): AbortSignal {
    this.#stopped ??= new AbortController();
    this.signal ??= AbortSignal.any([this.#message.signal, this.#stopped.signal]);
    if (this.#isStopped) this.stop();
    return this.signal;
  }

  stop(): void {
    const { id, queue } = this.#message;
    this.#isStopped = true;
    withoutContext(() =>
      this.#stopped?.abort(new StoppedError(`The worker stops. Task ${id} of ${queue} will be done again.`)),
    );
  }
}

/** Calls the handler of one worker, and sends its progress and outputs. */
export class Attempts {
  /** The name of the tasks. */
  readonly name: string;
  readonly #replies: Replies;
  readonly #running: Set<AttemptSignal> = new Set();

  constructor(name: string, replies: Replies) {
    this.name = name;
    this.#replies = replies;
  }

  get areRunning(): boolean {
    return this.#running.size > 0;
  }

  /** Returns the handler's output, or throws its error. The caller acknowledges or rejects the message, unless this method has settled it. */
  async run<Input>(handler: TaskHandler<Input>, message: Delivery<TaskMessage<Input>>): Promise<unknown> {
    const { id, attempt, body } = message;
    const { input, replyTo, scheduledAt, onChildFailure } = body;
    const children = message.children.map(childResultOf);
    const failed = onChildFailure === "continue" ? undefined : children.find(({ isDone }) => !isDone);
    if (failed !== undefined) {
      const reason = `its child ${failed.id} is not done: ${failed.error}`;
      return void message
        .reject({ reason, cause: failed.cause, retryAfterMs: Number.POSITIVE_INFINITY })
        .catch(() => {});
    }
    const own = new AttemptSignal(message);
    const reports = replyTo && this.#replies.reportsTo(replyTo, this.name);
    const task: Task<Input> = {
      input,
      id,
      attempt,
      children,
      get signal() {
        return own.read();
      },
      progress: (latest) => reports?.add(latest),
      ...(scheduledAt && { scheduledAt }),
    };
    let output: unknown;
    this.#running.add(own);
    try {
      output = await handler(task);
    } catch (error) {
      if (!(own.signal?.reason instanceof StoppedError)) throw error;
    } finally {
      this.#running.delete(own);
      reports?.close();
    }
    // The handler may have returned early, so the task is not done.
    if (own.signal?.aborted) return void message.requeue().catch(() => {});
    if (replyTo === undefined || message.signal.reason instanceof StoppedError) return output;
    // The output is sent before the task is acknowledged. Otherwise, it would be lost if the process died in between.
    await this.#replies.sendOutput(replyTo, output, { task: this.name, id, attempts: attempt });
    return output;
  }

  /** Aborts the signals of the running tasks. Each task stays with this process until its handler has ended. */
  abortSignals(): void {
    for (const own of this.#running) own.stop();
  }
}
