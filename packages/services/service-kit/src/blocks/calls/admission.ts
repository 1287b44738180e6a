import { FairQueue, type QueuedCall, shedReason } from "@coterie/log-engine/internal";
import { BusyError, Waiting } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";

export interface AdmissionOptions {
  /** How many calls may run at a time. */
  readonly countMax: number;
  /** The total size of the running calls. A single larger call runs alone. */
  readonly bytesMax: number;
  /** How many calls may wait. Further calls throw `BusyError`. */
  readonly waitingMax: number;
  /** The timeout of calls that have none of their own. It starts again whenever an earlier call succeeds. */
  readonly timeoutMs: number;
  /** The error for a call that was never started. */
  readonly timedOut: (timeoutMs: number) => Error;
  /** Whether calls with a timeout of their own get `BusyError` after a short wait, once such calls have timed out. Default: false. */
  readonly refusesEarly?: boolean;
}

interface Entry extends QueuedCall {
  readonly number: number;
  /** Undefined: the default timeout. */
  readonly givenMs: number | undefined;
  readonly work: (deadline: number) => Promise<unknown>;
}

/** Limits how many calls run at a time. The other calls wait, and start in the order of their arrival. */
export class Admission {
  readonly #clock: Clock;
  readonly #options: AdmissionOptions;
  readonly #callers: Waiting<{ readonly done: Promise<unknown> }>;
  readonly #line: FairQueue<Entry> = new FairQueue(({ number }, waitedMs) =>
    this.#callers.refuse(number, new BusyError(shedReason(waitedMs))),
  );
  #last = 0;
  #running = 0;
  #bytes = 0;
  #isPaused = false;

  constructor(clock: Clock, options: AdmissionOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#callers = new Waiting(clock);
  }

  /** Calls `work` when it is the caller's turn, with the time by which the work should end. */
  async run<Result>(work: (deadline: number) => Promise<Result>, bytes: number, wait: Wait): Promise<Result> {
    const { timeoutMs } = wait;
    const { waitingMax, timedOut, refusesEarly } = this.#options;
    const since = this.#clock.now();
    const ms = timeoutMs ?? this.#options.timeoutMs;
    const entry: Entry = {
      number: ++this.#last,
      work,
      cost: bytes,
      since,
      deadline: since + ms,
      givenMs: timeoutMs,
      limitMs: refusesEarly && timeoutMs !== undefined ? timeoutMs : Number.POSITIVE_INFINITY,
    };
    if (this.#line.size === 0 && this.#fits(entry)) return this.#start(entry) as Promise<Result>;
    wait.signal?.throwIfAborted();
    if (this.#line.size >= waitingMax) throw new BusyError(`${waitingMax} calls wait for their turn.`);
    this.#line.add(entry, since);
    const started = this.#callers.wait(entry.number, wait, ms, {
      renewedUntil: () => this.#deadlineOf(entry),
      timedOut: () => {
        this.#line.delete(entry);
        return this.#line.missed(entry, this.#clock.now()) ? new BusyError(shedReason(ms)) : timedOut(ms);
      },
      aborted: () => this.#line.delete(entry),
    });
    try {
      return (await started).done as Promise<Result>;
    } catch (error) {
      // The next call may be smaller.
      this.#next();
      throw error;
    }
  }

  /** Starts no call until `resume` is called. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#next();
  }

  #fits({ cost }: Entry): boolean {
    const { countMax, bytesMax } = this.#options;
    if (this.#isPaused) return false;
    return this.#running === 0 || (this.#running < countMax && this.#bytes + cost <= bytesMax);
  }

  #deadlineOf({ since, givenMs }: Entry): number {
    if (givenMs !== undefined) return since + givenMs;
    return Math.max(since, this.#line.completedAt) + this.#options.timeoutMs;
  }

  async #start(entry: Entry): Promise<unknown> {
    const startedAt = this.#clock.now();
    this.#running++;
    this.#bytes += entry.cost;
    try {
      const result = await entry.work(this.#deadlineOf(entry));
      const now = this.#clock.now();
      this.#line.completed(now - startedAt, now);
      return result;
    } finally {
      this.#running--;
      this.#bytes -= entry.cost;
      this.#next();
    }
  }

  #next(): void {
    // With no caller left, this only stops the timer.
    if (this.#callers.size === 0) return this.#callers.refuseAll(Error);
    const { timedOut, timeoutMs } = this.#options;
    const now = this.#clock.now();
    for (let next = this.#line.next(now); next && this.#fits(next); next = this.#line.next(now)) {
      this.#line.take(next, now);
      if (this.#deadlineOf(next) <= now)
        this.#callers.refuse(next.number, timedOut(next.givenMs ?? timeoutMs));
      else this.#callers.answer(next.number, { done: this.#start(next) });
    }
  }

  /** Rejects the calls that have not started. */
  close(error: () => Error): void {
    for (const entry of this.#line.calls()) this.#line.delete(entry);
    this.#callers.refuseAll(error);
    this.resume();
  }
}
