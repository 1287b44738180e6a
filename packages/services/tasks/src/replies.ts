import { createHash } from "node:crypto";
import {
  type Deadline,
  guarded,
  type Host,
  nextOpening,
  StoppedError,
  sleep,
  TimeoutError,
  Waiting,
} from "@coterie/host";
import { type Queues, reasonOf } from "@coterie/queue";
import { ChangeWaiter } from "@coterie/service-blocks/internal";
import { encodePooled, values } from "@coterie/state-machine";
import { errorOf, TaskCancelledError, TaskFailedError } from "./errors.ts";
import { isPassing } from "./passing.ts";
import { ProgressReports } from "./progress.ts";

/** Where to send replies: a queue, and the number of the call. */
export interface ReplyTo {
  readonly queue: string;
  /** Counts the restarts of the calling node. For a client: its id. Workers of all releases copy this field into the reply. */
  readonly epoch: number | string;
  readonly call: number;
}

export interface Done {
  readonly task: string;
  readonly id: number;
  readonly attempts: number;
  readonly hasChildren?: boolean;
}

export type Content =
  | { readonly progress: unknown }
  | { readonly output: unknown }
  | { readonly cancelled: Done }
  /** Sent in place of an output that cannot be sent. */
  | { readonly unsent: Done & { readonly reason: string } };

export type Reply = Pick<ReplyTo, "epoch" | "call"> & Content;

/** Gives an encoded output to its caller. Returns false if the output must go through the caller's queue. */
export type TakeOutput = (call: Omit<ReplyTo, "queue">, output: Uint8Array) => boolean;

/** How replies leave and reach this process. */
export interface ReplyRoute {
  readonly address: Omit<ReplyTo, "call">;
  /** Resolves once replies can arrive. Every call passes the same listeners. */
  listen(onReply: (reply: Reply) => void, time: Deadline, take: TakeOutput): Promise<void>;
  /** Tries to give an encoded output to a caller in another process without storing it. Resolves with whether that caller has it. */
  offer?(to: ReplyTo, output: Uint8Array): Promise<boolean>;
  /** Tells the route whether any call waits for a reply. */
  setWaiting?(isWaiting: boolean): void;
  /** Only the first reply with the `id` of a task is sent, so a second attempt cannot contradict the first. */
  send(to: ReplyTo, content: Content, task: string, id?: number): Promise<void>;
  close(time: Deadline): Promise<void>;
}

const checkMs = 1_000;
/** After this many checks without a reply, a task that is not in its queue is considered lost. */
const checksMax = 10;
/** How long sending an output is retried, for instance while there is no majority. */
const sendMsMax = 60_000;
/** The maximum time for retries while the process is closing. */
const closingMsMax = 5_000;
const retryMs = 100;
/** A larger output may be too large for the log. Its caller must get that error from any worker. */
const unstoredBytesMax = 16_384;
const outputs = values<unknown>();

/** Only the numbers distinguish these calls from those of a replaced node, or of an earlier `createTasks` on this host. */
export function randomStart(host: Host, purpose: string): number {
  const random = nextOpening(host, purpose).random.fork(purpose);
  return random.between(0, 2 ** 20 - 1) * 2 ** 32 + random.uint32();
}

/** A process that may read one task must not be able to guess the numbers of the caller's other calls, and answer them. */
function unguessable(counter: number): number {
  return createHash("sha256").update(String(counter)).digest().readUIntBE(0, 6);
}

/** Undefined for an output that must go through the queue, which finds out whether it can be sent. */
function encodeSmall(output: unknown): Uint8Array | undefined {
  try {
    const bytes = encodePooled(output);
    return bytes.length <= unstoredBytesMax ? bytes : undefined;
  } catch {
    return undefined;
  }
}

function stoppedBy(cause: unknown): Error {
  const text = `No output can arrive any more, but the task may still run: ${reasonOf(cause)}`;
  return new StoppedError(text, { mayCommit: true, cause });
}

const lostReason =
  "it was dropped before it was done, its output was lost, or an earlier call with the same id has got the output.";

/** Sends progress and outputs back to the callers. */
export class Replies {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #route: ReplyRoute;
  /** The calls that wait, by their numbers, each with its progress listener. */
  readonly #calls: Map<number, ((progress: unknown) => void) | undefined> = new Map();
  readonly #outputs: Waiting<unknown>;
  #lastCall: number | undefined;
  /** Sending an output is not retried after this time. */
  #giveUpAt = Number.POSITIVE_INFINITY;
  #closed: (() => Error) | undefined;

  constructor(host: Host, queues: Queues, route: ReplyRoute) {
    this.#host = host;
    this.#queues = queues;
    this.#route = route;
    this.#outputs = new Waiting(host.clock);
    host.failed?.addEventListener("abort", this.#onFailed);
  }

  readonly #onFailed = (): void => this.#outputs.refuseAll(() => stoppedBy(this.#host.failed.reason));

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
    await this.#route.listen(this.#onReply, time, this.#take);
    if (this.#closed) throw this.#closed();
    this.#lastCall ??= randomStart(this.#host, "tasks/calls");
    const call = unguessable(++this.#lastCall);
    const timedOut = (): Error =>
      new TimeoutError(`${task} was not done within ${time.timeoutMs} ms. The task continues.`, {
        mayCommit: true,
      });
    // The output may arrive before the put is confirmed.
    const { timeoutMs = Number.POSITIVE_INFINITY, signal } = time.left;
    const output = this.#outputs.wait(call, { signal }, timeoutMs, { timedOut });
    output.catch(() => {});
    this.#calls.set(call, onProgress);
    this.#route.setWaiting?.(true);
    const over = new ChangeWaiter(this.#host.clock);
    try {
      const id = await put({ ...this.#route.address, call });
      void this.#watch(task, id, call, over);
      return await output;
    } finally {
      over.onChange();
      this.#calls.delete(call);
      this.#outputs.answer(call, undefined);
      this.#route.setWaiting?.(this.#calls.size > 0);
    }
  }

  readonly #onReply = (reply: Reply): void => {
    // The reply is for an earlier process on this node.
    if (reply.epoch !== this.#route.address.epoch) return;
    if ("output" in reply) this.#outputs.answer(reply.call, reply.output);
    else if ("cancelled" in reply) {
      const { task, id, attempts, hasChildren } = reply.cancelled;
      this.#outputs.refuse(reply.call, new TaskCancelledError(task, id, attempts, hasChildren));
    } else if ("unsent" in reply) {
      const { task, id, reason, attempts } = reply.unsent;
      this.#outputs.refuse(reply.call, new TaskFailedError(task, id, reason, attempts, "done"));
    } else guarded("onProgress", () => this.#calls.get(reply.call)?.(reply.progress));
  };

  /**
   * A task that fails permanently sends no reply, so this process looks for the task in the queues. `over` reports
   * the end of the call.
   */
  async #watch(task: string, id: number, call: number, over: ChangeWaiter): Promise<void> {
    const { clock } = this.#host;
    for (let missing = 0; missing <= checksMax; ) {
      await over.next([], clock.now() + checkMs, 0);
      if (over.count > 0) return;
      // The link of a client stops for good if its token is revoked.
      if (this.#host.failed?.aborted) return this.#outputs.refuse(call, stoppedBy(this.#host.failed.reason));
      const found = await this.#queues.find(id, { consistency: "stale" }).catch(() => undefined);
      // A reply is sent before its task leaves the queue, so it has had a second to arrive.
      if (found === null && ++missing > 1 && (await this.#answerFromHistory(id, call))) return;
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

  /** No reply comes for a task that has expired or was replaced, or whose reply was lost. */
  async #answerFromHistory(id: number, call: number): Promise<boolean> {
    const life = await this.#queues.history?.get(id, { consistency: "stale" }).catch(() => null);
    // `cancel` sends its own reply, and a task that was deleted from its queue counts as lost.
    if (life?.endedAt === undefined || life.state === "cancelled") return false;
    const error = errorOf(life);
    if (error) this.#outputs.refuse(call, error);
    // A worker of an earlier release stores no output.
    else if (life.result === undefined) return false;
    else this.#outputs.answer(call, life.result);
    return true;
  }

  /**
   * Sends a task's output to the caller, or the reason why the output cannot be sent. Never throws, because an error here would
   * repeat finished work. Resolves with true if a caller in another process has the output already.
   */
  async sendOutput(to: ReplyTo, output: unknown, done: Done): Promise<boolean> {
    const bytes = encodeSmall(output);
    if (bytes && to.queue === this.#route.address.queue && this.#take(to, bytes)) return false;
    if (bytes && (await this.#route.offer?.(to, bytes))) return true;
    await this.#storeOutput(to, output, done);
    return false;
  }

  async #storeOutput(to: ReplyTo, output: unknown, done: Done): Promise<void> {
    const { clock } = this.#host;
    const until = clock.now() + sendMsMax;
    const send = (content: Content): Promise<void> => this.#route.send(to, content, done.task, done.id);
    for (;;)
      try {
        return await send({ output });
      } catch (error) {
        if (!isPassing(error) || clock.now() >= Math.min(until, this.#giveUpAt))
          return send({ unsent: { ...done, reason: reasonOf(error) } }).catch(() => {});
        await sleep(clock, retryMs);
      }
  }

  /**
   * A caller that has its output needs no stored reply: if its process dies, so does the caller. With `onProgress`, the output
   * must go through the queue, which keeps it behind the reports.
   */
  readonly #take: TakeOutput = ({ epoch, call }, output) => {
    const isWaiting = epoch === this.#route.address.epoch && this.#calls.has(call);
    if (!isWaiting || this.#calls.get(call) !== undefined) return false;
    this.#outputs.answer(call, outputs.decode(output));
    return true;
  };

  /** If this reply is lost, the caller notices later that its task is missing. */
  sendCancelled(to: ReplyTo, cancelled: Done): Promise<void> {
    return this.#route.send(to, { cancelled }, cancelled.task, cancelled.id);
  }

  reportsTo(to: ReplyTo, task: string): ProgressReports {
    const send = (progress: unknown): Promise<void> => this.#route.send(to, { progress }, task);
    return new ProgressReports(this.#host.clock, send);
  }

  /** Limits how long a closing process tries to send outputs. */
  limitRetries(): void {
    this.#giveUpAt = Math.min(this.#giveUpAt, this.#host.clock.now() + closingMsMax);
  }

  async dispose(error: () => Error, time: Deadline): Promise<void> {
    this.#closed = error;
    this.#host.failed?.removeEventListener("abort", this.#onFailed);
    this.#outputs.refuseAll(
      () =>
        new StoppedError(
          "The tasks were closed on this node before the output arrived. The task may still run.",
          { mayCommit: true },
        ),
    );
    await this.#route.close(time);
  }
}
