import { asRunningWork, endsWithin, guarded, StoppedError, sleep } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { type Consumer, type Delivery, NoQueueError, type Queue, rejectionOf } from "@coterie/queue";
import { occupySlot } from "@coterie/queue/internal/remote";
import { checkOptions, type WorkOptions, workerTable } from "../options.ts";
import type { Report } from "./controller.ts";

/** How long a worker pauses after a turn in which it got no job. The pause doubles with each such turn. */
const pauseMs = 50;
const pauseMsMax = 1_000;

/** Takes a job from the queue whenever the controller gives the worker a turn. */
export class AssignedWorker<Body> implements Consumer {
  readonly #clock: Clock;
  readonly #queue: Queue<Body>;
  readonly #handler: (message: Delivery<Body>) => unknown;
  readonly #concurrency: number;
  readonly #weight: number;
  readonly #onError: WorkOptions["onError"];
  readonly #retryAfterMs: WorkOptions["retryAfterMs"];
  readonly #send: (report: Report) => void;
  readonly #closing: AbortController = new AbortController();
  readonly #working: Set<Promise<void>> = new Set();
  readonly #started: Set<Delivery<Body>> = new Set();
  readonly #interrupted = Promise.withResolvers<void>();
  #isInterrupted = false;
  readonly #ended = Promise.withResolvers<void>();
  readonly closed: Promise<void> = this.#ended.promise;
  running = 0;
  #reports = 0;
  #reign = 0;
  #heard = 0;
  #used = 0;
  /** Turns that wait until a running job has ended. */
  #turns = 0;
  #misses = 0;

  constructor(
    clock: Clock,
    queue: Queue<Body>,
    handler: (message: Delivery<Body>) => unknown,
    { onError, retryAfterMs, concurrency = 1, weight = 1 }: WorkOptions,
    send: (report: Report) => void,
  ) {
    const chosen = chooseOptions("work", { concurrency, weight }, workerTable);
    if (retryAfterMs !== undefined && typeof retryAfterMs !== "function")
      throw new OptionError(
        `retryAfterMs must be a function that returns a delay, not ${String(retryAfterMs)}.`,
      );
    this.#retryAfterMs = retryAfterMs;
    this.#clock = clock;
    this.#queue = queue;
    this.#handler = handler;
    this.#concurrency = chosen.concurrency;
    this.#weight = chosen.weight;
    this.#onError = onError;
    this.#send = send;
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Whether the worker is closed, and all its jobs have ended. */
  get isOver(): boolean {
    return this.#closing.signal.aborted && this.#working.size === 0;
  }

  report(asks = false): void {
    this.#send({
      number: ++this.#reports,
      concurrency: this.isClosed ? 0 : this.#concurrency,
      weight: this.#weight,
      reign: this.#reign,
      heard: this.#heard,
      used: this.#used,
      busy: this.#turns + this.#working.size,
      asks,
    });
  }

  /** `turns` counts all turns of this worker in the reign, which is the time for which one controller knows the worker. */
  receive(reign: number, turns: number): void {
    if (reign !== this.#reign) [this.#reign, this.#heard, this.#used] = [reign, 0, 0];
    if (turns <= this.#heard) return;
    const given = this.#turns + turns - this.#heard;
    this.#heard = turns;
    // One controller never gives more turns than the worker can use, but two controllers in succession may.
    this.#turns = Math.min(given, this.#concurrency);
    this.#used += given - this.#turns;
    this.#next();
  }

  /** Takes as many jobs as the worker can do at a time, because there is no controller. */
  workUnassigned(): void {
    [this.#reign, this.#heard, this.#used] = [0, 0, 0];
    this.#turns = this.#concurrency - this.#working.size;
    this.#next();
  }

  #next(): void {
    while (this.#turns > 0 && this.#working.size < this.#concurrency && !this.#closing.signal.aborted) {
      this.#turns--;
      const worked = this.#take(this.#reign).finally(() => {
        this.#working.delete(worked);
        this.#next();
        this.report();
      });
      this.#working.add(worked);
    }
  }

  async #take(reign: number): Promise<void> {
    const message = await this.#poll();
    if (message === null) await this.#pause();
    else this.#misses = 0;
    if (reign === this.#reign) this.#used++;
    if (message === null) return;
    this.report();
    this.running++;
    await occupySlot(message, this.#handle(message), () => this.isClosed);
    this.#started.delete(message);
    this.running--;
  }

  async #poll(): Promise<Delivery<Body> | null> {
    const { signal } = this.#closing;
    try {
      return await this.#queue.poll({ signal });
    } catch (error) {
      // These errors are final. Other errors may be temporary.
      if (error instanceof StoppedError) this.#ended.resolve();
      else if (error instanceof NoQueueError) this.#ended.reject(error);
      else return null;
      this.#closing.abort();
      return null;
    }
  }

  /** Pauses after a turn without a job. Other workers were faster, or the queue has only suspects that must wait. */
  #pause(): Promise<void> {
    const ms = Math.min(pauseMsMax, pauseMs * 2 ** this.#misses++);
    return sleep(this.#clock, ms, this.#closing.signal).catch(() => {});
  }

  /** Handles a job like a queue's `notify` method. The queue repeats acknowledgements until the group has applied them. */
  async #handle(message: Delivery<Body>): Promise<void> {
    if (this.#isInterrupted) return void message.requeue().catch(() => {});
    this.#started.add(message);
    try {
      const result = await this.#handler(message);
      message.acknowledge({ result }).catch(() => {});
    } catch (error) {
      if (this.#isInterrupted) return;
      const reported = asRunningWork(async () => this.#onError?.(error, message));
      guarded("onError", () => reported);
      message.reject(rejectionOf(error, message, this.#retryAfterMs)).catch(() => {});
    }
  }

  /** Takes no more jobs, and waits for the running jobs. */
  async close(wait: Wait = {}): Promise<void> {
    checkOptions("close", wait, "{ timeoutMs: 8_000 }");
    this.#closing.abort();
    this.report();
    // Another call may interrupt the jobs first.
    const done = Promise.race([Promise.all(this.#working), this.#interrupted.promise]);
    if (!(await endsWithin(this.#clock, done, wait))) {
      this.#isInterrupted = true;
      for (const message of this.#started) message.interrupt().catch(() => {});
      this.#interrupted.resolve();
    }
    this.#ended.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
