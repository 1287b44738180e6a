import { BusyError, type Cancel, type Clock, type Wait, Waiting } from "@coterie/host";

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
}

interface Entry {
  readonly bytes: number;
  readonly since: number;
  /** Undefined: the default timeout. */
  readonly timeoutMs: number | undefined;
  readonly work: (deadline: number) => Promise<unknown>;
}

/** Limits how many calls run at a time. The other calls wait, and start in the order of their arrival. */
export class Admission {
  readonly #clock: Clock;
  readonly #options: AdmissionOptions;
  readonly #callers: Waiting<{ readonly done: Promise<unknown> }>;
  readonly #line: Map<number, Entry> = new Map();
  #first = 1;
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
  }

  /** Calls `work` when it is the caller's turn, with the time by which the work should end. */
  async run<Result>(work: (deadline: number) => Promise<Result>, bytes: number, wait: Wait): Promise<Result> {
    const { timeoutMs } = wait;
    const entry = { work, bytes, since: this.#clock.now(), timeoutMs };
    if (this.#line.size === 0 && this.#fits(entry)) return this.#start(entry) as Promise<Result>;
    wait.signal?.throwIfAborted();
    const { waitingMax, timedOut } = this.#options;
    if (this.#line.size >= waitingMax) throw new BusyError(`${waitingMax} calls wait for their turn.`);
    const number = ++this.#last;
    this.#line.set(number, entry);
    const started = this.#callers.wait(number, wait, timeoutMs ?? Number.POSITIVE_INFINITY, {
      timedOut: (_, ms) => {
        this.#line.delete(number);
        return timedOut(ms);
      },
      aborted: () => this.#line.delete(number),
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

  #deadlineOf({ since, timeoutMs }: Entry): number {
    if (timeoutMs !== undefined) return since + timeoutMs;
    return Math.max(since, this.#succeededAt) + this.#options.timeoutMs;
  }

  async #start(entry: Entry): Promise<unknown> {
    this.#running++;
    this.#bytes += entry.bytes;
    try {
      const result = await entry.work(this.#deadlineOf(entry));
      this.#succeededAt = this.#clock.now();
      return result;
    } finally {
      this.#running--;
      this.#bytes -= entry.bytes;
      this.#next();
    }
  }

  #next(): void {
    while (this.#first <= this.#last) {
      const number = this.#first;
      const entry = this.#line.get(number);
      if (entry !== undefined && !this.#fits(entry)) return;
      this.#first++;
      if (entry === undefined) continue;
      this.#line.delete(number);
      if (this.#deadlineOf(entry) <= this.#clock.now()) this.#timeOut(number, entry);
      else this.#callers.answer(number, { done: this.#start(entry) });
    }
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #timeOut(number: number, { timeoutMs = this.#options.timeoutMs }: Entry): void {
    this.#line.delete(number);
    this.#callers.refuse(number, this.#options.timedOut(timeoutMs));
  }

  /** One timer serves all calls with the default timeout, because their deadlines are in the order of the line. */
  #watch(deadline: number): void {
    if (deadline === Number.POSITIVE_INFINITY) return;
    this.#cancel ??= this.#clock.wake(deadline, () => {
      this.#cancel = undefined;
      for (const [number, entry] of this.#line) {
        if (entry.timeoutMs !== undefined) continue;
        if (this.#deadlineOf(entry) > this.#clock.now()) return this.#watch(this.#deadlineOf(entry));
        this.#timeOut(number, entry);
      }
    });
  }

  /** Rejects the calls that have not started. */
  close(error: () => Error): void {
    this.#line.clear();
    this.#callers.refuseAll(error);
    this.resume();
  }
}
