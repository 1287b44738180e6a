import { type Deadline, guarded, type Host, StoppedError, Waiting, withoutContext } from "@coterie/node-kit";
import { type Queues, reasonOf } from "@coterie/queue";
import type { MessageOutcome, Outcomes } from "@coterie/queue/internal";
import { errorOf, TaskFailedError, TaskTimeoutError } from "../errors.ts";
import { awaitedMarker, type ReplyTo } from "../stored-tasks.ts";

export type ProgressListener = ((progress: unknown) => void) | undefined;

/** Adds a job with this field in its body, and with these additional options. */
export type AddAwaited = (replyTo: ReplyTo, options: object) => Promise<number>;

const unknownReason =
  "it was sent to another cluster, which reports no outcome, or it has ended and is no longer kept: see keepMs.";

function stoppedBy(cause: unknown): Error {
  const text = `No output can arrive any more, but the job may still run: ${reasonOf(cause)}`;
  return new StoppedError(text, { mayCommit: true, cause });
}

/** The calls that wait for jobs. They take the outcome from the command that ends the job, which every node applies. */
export class TaskOutcomes {
  readonly #host: Host;
  readonly #outcomes: Outcomes;
  readonly #calls: Waiting<MessageOutcome | null>;
  #lastCall = 0;
  #stopped: (() => Error) | undefined;

  constructor(host: Host, queues: Queues) {
    this.#host = host;
    this.#outcomes = (queues as Queues & { readonly outcomes: Outcomes }).outcomes;
    this.#calls = new Waiting(host.clock);
    host.failed?.addEventListener("abort", this.#onFailed);
  }

  readonly #onFailed = (): void => this.#stop(() => stoppedBy(this.#host.failed.reason));

  #stop(error: () => Error): void {
    this.#stopped = error;
    this.#calls.refuseAll(error);
  }

  /** Adds a job, and waits for its output. */
  async run(name: string, add: AddAwaited, onProgress: ProgressListener, time: Deadline): Promise<unknown> {
    if (this.#stopped) throw this.#stopped();
    const id = await add(awaitedMarker(onProgress !== undefined), this.#outcomes.putOptions);
    const outcome = await this.#wait(name, id, time, { onProgress });
    if (outcome === null) throw new TaskFailedError(name, id, unknownReason, 0, "unknown");
    const error = errorOf(outcome);
    if (error) throw error;
    return outcome.result;
  }

  /** Waits for a job that any process has added. Resolves with null if its outcome is unknown. */
  waitFor(name: string, id: number, time: Deadline): Promise<MessageOutcome | null> {
    return this.#wait(name, id, time);
  }

  /** `added` is for the call that has added the job. */
  async #wait(
    name: string,
    id: number,
    time: Deadline,
    added?: { readonly onProgress: ProgressListener },
  ): Promise<MessageOutcome | null> {
    if (this.#stopped) throw this.#stopped();
    const call = ++this.#lastCall;
    const isAdded = added !== undefined;
    const { timeoutMs = Number.POSITIVE_INFINITY, signal } = time.left;
    const timedOut = (): Error => new TaskTimeoutError(name, id, time.timeoutMs, isAdded);
    const outcome = this.#calls.wait(call, { signal }, timeoutMs, { timedOut });
    const cancel = this.#outcomes.follow(
      id,
      {
        onOutcome: (ended) => this.#calls.answer(call, ended),
        onError: (error) => this.#calls.refuse(call, isAdded ? stoppedBy(error) : error),
        onProgress: added?.onProgress && deferred(added.onProgress),
      },
      isAdded,
    );
    try {
      return await outcome;
    } finally {
      cancel();
    }
  }

  close(): void {
    const text = "The tasks were closed on this node before the output arrived. The job may still run.";
    this.#host.failed?.removeEventListener("abort", this.#onFailed);
    this.#stop(() => new StoppedError(text, { mayCommit: true }));
  }
}

/** A program's listener must not run while a command is applied. */
const deferred =
  (listener: (progress: unknown) => void) =>
  (progress: unknown): void =>
    withoutContext(() => queueMicrotask(() => guarded("onProgress", () => listener(progress))));
