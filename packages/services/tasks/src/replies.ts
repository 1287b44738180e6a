import {
  BusyError,
  type Deadline,
  endsWithin,
  guarded,
  type Host,
  nextOpening,
  StoppedError,
  sleep,
  TimeoutError,
  Waiting,
} from "@coterie/host";
import { type Consumer, type PutOptions, type Queue, type Queues, reasonOf } from "@coterie/queue";
import { ChangeWaiter } from "@coterie/service-kit";
import { values } from "@coterie/state-machine";
import { TaskCancelledError, TaskFailedError } from "./errors.ts";
import { awaitQueues, openQueue } from "./open-queue.ts";
import { ProgressReports } from "./progress.ts";

/** Where to send replies: a queue, and the number of the call. */
export interface ReplyTo {
  readonly queue: string;
  /** Counts the restarts of the calling process. */
  readonly epoch: number;
  readonly call: number;
}

export interface Done {
  readonly task: string;
  readonly id: number;
  readonly attempts: number;
  readonly hasChildren?: boolean;
}

type Content =
  | { readonly progress: unknown }
  | { readonly output: unknown }
  | { readonly cancelled: Done }
  /** Sent in place of an output that cannot be sent. */
  | { readonly unsent: Done & { readonly reason: string } };

type Reply = Pick<ReplyTo, "epoch" | "call"> & Content;

const checkMs = 1_000;
/** After this many checks without a reply, a task that is not in its queue is considered lost. */
const checksMax = 10;
/** Replies are deleted after this time. */
const ttlMs = 3_600_000;
/** Progress for a caller that has stopped must not use up the room of all queues. */
const progressTtlMs = 10_000;
const queueOptions = { ttlMs, deadLetters: null };
/** How long sending an output is retried, for instance while there is no majority. */
const sendMsMax = 60_000;
/** The maximum time for retries while the process is closing. */
const closingMsMax = 5_000;
const retryMs = 100;
/** A larger output may be too large for the log. Its caller must get that error from any worker. */
const localBytesMax = 16_384;
const outputs = values<unknown>();

/** Only the numbers distinguish these calls from those of a replaced node, or of an earlier `createTasks` on this host. */
function randomStart(host: Host): number {
  const random = nextOpening(host, "tasks/calls").random.fork("tasks/calls");
  return random.between(0, 2 ** 20 - 1) * 2 ** 32 + random.uint32();
}

const lostReason =
  "it was dropped before it was done, its output was lost, or an earlier call with the same id has got the output.";

/** Sends progress and outputs back to the callers. Each process has a queue for replies. */
export class Replies {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #name: string;
  /** The calls that wait, by their numbers, each with its progress listener. */
  readonly #calls: Map<number, ((progress: unknown) => void) | undefined> = new Map();
  readonly #outputs: Waiting<unknown>;
  #lastCall: number | undefined;
  #consumer: Promise<Consumer> | undefined;
  /** Sending an output is not retried after this time. */
  #giveUpAt = Number.POSITIVE_INFINITY;
  #closed: (() => Error) | undefined;

  constructor(host: Host, queues: Queues) {
    this.#host = host;
    this.#queues = queues;
    this.#name = `replies.${host.id}`;
    this.#outputs = new Waiting(host.clock);
  }

  /**
   * Adds a task with `put`, and waits for its output. Throws `TaskFailedError`, `TimeoutError`, the signal's reason, or `put`
   * errors.
   */
  async ask(
    task: string,
    put: (replyTo: ReplyTo) => Promise<number>,
    onProgress: ((progress: unknown) => void) | undefined,
    time: Deadline,
  ): Promise<unknown> {
    // All callers share the consumer, so each caller first waits for its queue with the caller's own limit.
    if (this.#consumer === undefined) await openQueue(time, this.#queues, this.#name, queueOptions);
    if (!this.#closed) {
      this.#consumer ??= this.#listen();
      await awaitQueues(time, this.#consumer);
    }
    if (this.#closed) throw this.#closed();
    this.#lastCall ??= randomStart(this.#host);
    const call = ++this.#lastCall;
    const timedOut = (): Error =>
      new TimeoutError(`${task} was not done within ${time.timeoutMs} ms. The task continues.`, {
        mayCommit: true,
      });
    // The output may arrive before the put is confirmed.
    const { timeoutMs = Number.POSITIVE_INFINITY, signal } = time.left;
    const output = this.#outputs.wait(call, { signal }, timeoutMs, { timedOut });
    output.catch(() => {});
    this.#calls.set(call, onProgress);
    const over = new ChangeWaiter(this.#host.clock);
    try {
      const id = await put({ queue: this.#name, epoch: this.#host.epoch, call });
      void this.#watch(task, id, call, over);
      return await output;
    } finally {
      over.onChange();
      this.#calls.delete(call);
      this.#outputs.answer(call, undefined);
    }
  }

  async #listen(): Promise<Consumer> {
    try {
      const queue = await this.#openQueue(this.#name);
      return queue.notify(({ body }) => this.#onReply(body), { prefetch: 100 });
    } catch (error) {
      // The next call tries again.
      this.#consumer = undefined;
      throw error;
    }
  }

  #openQueue(name: string): Promise<Queue<Reply>> {
    return this.#queues.open<Reply>(name, queueOptions);
  }

  #onReply(reply: Reply): void {
    // The reply is for an earlier process on this node.
    if (reply.epoch !== this.#host.epoch) return;
    if ("output" in reply) this.#outputs.answer(reply.call, reply.output);
    else if ("cancelled" in reply) {
      const { task, id, attempts, hasChildren } = reply.cancelled;
      this.#outputs.refuse(reply.call, new TaskCancelledError(task, id, attempts, hasChildren));
    } else if ("unsent" in reply) {
      const { task, id, reason, attempts } = reply.unsent;
      this.#outputs.refuse(reply.call, new TaskFailedError(task, id, reason, attempts, "done"));
    } else guarded("onProgress", () => this.#calls.get(reply.call)?.(reply.progress));
  }

  /**
   * A task that fails permanently sends no reply, so this node looks for the task in its own copy of the queues. `over` reports
   * the end of the call.
   */
  async #watch(task: string, id: number, call: number, over: ChangeWaiter): Promise<void> {
    const { clock } = this.#host;
    for (let missing = 0; missing <= checksMax; ) {
      await over.next([], clock.now() + checkMs, 0);
      if (over.count > 0) return;
      const found = await this.#queues.find(id, { consistency: "stale" }).catch(() => undefined);
      if (found === null) missing++;
      if (!found?.death) continue;
      const { reason, attempts } = found.death;
      const dead = await this.#queues.inspect(id, { consistency: "stale" }).catch(() => undefined);
      return this.#outputs.refuse(
        call,
        new TaskFailedError(task, id, reason, attempts, "failed", dead?.cause),
      );
    }
    this.#outputs.refuse(call, new TaskFailedError(task, id, lostReason, 0, "unknown"));
  }

  /**
   * Sends a task's output to the caller, or the reason why the output cannot be sent. Never throws, because an error here would
   * repeat finished work.
   */
  async sendOutput(to: ReplyTo, output: unknown, done: Done): Promise<void> {
    if (this.#answerHere(to, output)) return;
    const { clock } = this.#host;
    const until = clock.now() + sendMsMax;
    // The queue accepts only one reply with this id, so a second attempt cannot contradict the first.
    const id = `output ${done.id}`;
    for (;;)
      try {
        return await this.#send(to, { output }, { id });
      } catch (error) {
        if (!isPassing(error) || clock.now() >= Math.min(until, this.#giveUpAt))
          return this.#send(to, { unsent: { ...done, reason: reasonOf(error) } }, { id }).catch(() => {});
        await sleep(clock, retryMs);
      }
  }

  /**
   * A caller in this process needs no stored reply: if the process dies, so does the caller. Returns false if the output must
   * still go through the queue, which keeps it behind progress reports, and finds out whether it can be sent.
   */
  #answerHere({ queue, epoch, call }: ReplyTo, output: unknown): boolean {
    const isHere = queue === this.#name && epoch === this.#host.epoch && this.#calls.has(call);
    if (!isHere || this.#calls.get(call) !== undefined) return false;
    try {
      const bytes = outputs.encode(output);
      if (bytes.length > localBytesMax) return false;
      this.#outputs.answer(call, outputs.decode(bytes));
      return true;
    } catch {
      return false;
    }
  }

  /** If this reply is lost, the caller notices later that its task is missing. */
  sendCancelled(to: ReplyTo, cancelled: Done): Promise<void> {
    return this.#send(to, { cancelled }, { id: `output ${cancelled.id}` });
  }

  reportsTo(to: ReplyTo): ProgressReports {
    const send = (progress: unknown): Promise<void> => this.#send(to, { progress }, { ttlMs: progressTtlMs });
    return new ProgressReports(this.#host.clock, send);
  }

  /** With an `id`, the reply is sent only once. */
  async #send({ queue: name, epoch, call }: ReplyTo, content: Content, options: PutOptions): Promise<void> {
    const queue = await this.#openQueue(name);
    await queue.put({ epoch, call, ...content }, { ...options, whenFull: "refuse" });
  }

  /** Limits how long a closing process tries to send outputs. */
  limitRetries(): void {
    this.#giveUpAt = Math.min(this.#giveUpAt, this.#host.clock.now() + closingMsMax);
  }

  async dispose(error: () => Error, time: Deadline): Promise<void> {
    this.#closed = error;
    this.#outputs.refuseAll(
      () =>
        new StoppedError(
          "The tasks were closed on this node before the output arrived. The task may still run.",
          { mayCommit: true },
        ),
    );
    const closed = this.#consumer?.then((consumer) => consumer.close(time.left));
    if (closed !== undefined) await endsWithin(this.#host.clock, closed, time.left);
  }
}

/** Whether sending the same reply may succeed a moment later. */
function isPassing(error: unknown): boolean {
  try {
    if (error instanceof TimeoutError || error instanceof BusyError) return true;
    return (error as { readonly mayCommit?: boolean }).mayCommit === true;
  } catch {
    // A getter of the output may throw any value.
    return false;
  }
}
