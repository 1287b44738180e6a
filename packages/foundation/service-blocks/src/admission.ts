import { BusyError, type Cancel, type Clock, type Wait, Waiting } from "@coterie/host";
import { Backlog, type BacklogCall, costOfCall } from "@coterie/log-engine";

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
  /** Whether a call with a timeout of its own gets `BusyError` if it would start too late at the measured rate. Default: false. */
  readonly refusesEarly?: boolean;
}

interface Entry extends BacklogCall {
  readonly number: number;
  readonly bytes: number;
  /** Undefined: the default timeout. */
  readonly givenMs: number | undefined;
  readonly work: (deadline: number) => Promise<unknown>;
}

/** Limits how many calls run at a time. The other calls wait, and start in the order of their arrival. */
export class Admission {
  readonly #clock: Clock;
  readonly #options: AdmissionOptions;
  readonly #callers: Waiting<{ readonly done: Promise<unknown> }>;
  readonly #line: Backlog<Entry>;
  #last = 0;
  #running = 0;
  #bytes = 0;
  #isPaused = false;
  #succeededAt = Number.NEGATIVE_INFINITY;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, options: AdmissionOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#callers = new Waiting(clock);
    this.#line = new Backlog(clock, {
      running: () => this.#bytes + this.#running * costOfCall(0),
      fits: (entry) => this.#fits(entry),
      start: (entry) => {
        if (this.#deadlineOf(entry) <= clock.now()) this.#timeOut(entry);
        else this.#callers.answer(entry.number, { done: this.#start(entry) });
      },
      refuse: ({ number }, reason) => this.#callers.refuse(number, new BusyError(reason)),
    });
  }

  /** Calls `work` when it is the caller's turn, with the time by which the work should end. */
  async run<Result>(work: (deadline: number) => Promise<Result>, bytes: number, wait: Wait): Promise<Result> {
    const { timeoutMs } = wait;
    const { waitingMax, timedOut, refusesEarly } = this.#options;
    const entry: Entry = {
      number: ++this.#last,
      work,
      bytes,
      cost: costOfCall(bytes),
      since: this.#clock.now(),
      givenMs: timeoutMs,
      timeoutMs: refusesEarly && timeoutMs !== undefined ? timeoutMs : Number.POSITIVE_INFINITY,
    };
    const refusal = this.#line.refusalOf(entry);
    if (refusal) throw new BusyError(await refusal);
    if (this.#line.size === 0 && this.#fits(entry)) return this.#start(entry) as Promise<Result>;
    wait.signal?.throwIfAborted();
    if (this.#line.size >= waitingMax) throw new BusyError(`${waitingMax} calls wait for their turn.`);
    this.#line.add(entry);
    const started = this.#callers.wait(entry.number, wait, timeoutMs ?? Number.POSITIVE_INFINITY, {
      timedOut: (_, ms) => {
        this.#abandon(entry);
        return timedOut(ms);
      },
      aborted: () => this.#abandon(entry),
    });
    if (timeoutMs === undefined) this.#watch(this.#deadlineOf(entry));
    try {
      return (await started).done as Promise<Result>;
    } catch (error) {
      // The next call may be smaller.
      this.#next();
      throw error;
    }
  }

  #abandon(entry: Entry): void {
    this.#line.delete(entry);
    this.#line.abandoned(entry, this.#clock.now());
  }

  /** Starts no call until `resume` is called. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#next();
  }

  #fits({ bytes }: Entry): boolean {
    const { countMax, bytesMax } = this.#options;
    if (this.#isPaused) return false;
    return this.#running === 0 || (this.#running < countMax && this.#bytes + bytes <= bytesMax);
  }

  #deadlineOf({ since, givenMs }: Entry): number {
    if (givenMs !== undefined) return since + givenMs;
    return Math.max(since, this.#succeededAt) + this.#options.timeoutMs;
  }

  async #start(entry: Entry): Promise<unknown> {
    const startedAt = this.#clock.now();
    let hasSucceeded = false;
    this.#running++;
    this.#bytes += entry.bytes;
    try {
      const result = await entry.work(this.#deadlineOf(entry));
      this.#succeededAt = this.#clock.now();
      hasSucceeded = true;
      return result;
    } finally {
      this.#running--;
      this.#bytes -= entry.bytes;
      if (hasSucceeded && this.#options.refusesEarly)
        this.#line.completed(entry.cost, startedAt, this.#succeededAt);
      this.#next();
    }
  }

  #next(): void {
    this.#line.advance();
    if (this.#line.size > 0) return;
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #timeOut(entry: Entry): void {
    this.#line.delete(entry);
    this.#callers.refuse(entry.number, this.#options.timedOut(entry.givenMs ?? this.#options.timeoutMs));
  }

  /** One timer serves all calls with the default timeout, because their deadlines are in the order of the line. */
  #watch(deadline: number): void {
    if (deadline === Number.POSITIVE_INFINITY) return;
    this.#cancel ??= this.#clock.wake(deadline, () => {
      this.#cancel = undefined;
      for (const entry of this.#line.calls) {
        if (entry.givenMs !== undefined) continue;
        if (this.#deadlineOf(entry) > this.#clock.now()) return this.#watch(this.#deadlineOf(entry));
        this.#timeOut(entry);
      }
    });
  }

  /** Rejects the calls that have not started. */
  close(error: () => Error): void {
    for (const entry of this.#line.calls) this.#line.delete(entry);
    this.#callers.refuseAll(error);
    this.resume();
  }
}
