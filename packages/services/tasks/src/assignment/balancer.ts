import {
  BusyError,
  type Closable,
  closable,
  type Host,
  requireHost,
  StoppedError,
  TimeoutError,
  Waiting,
  withoutContext,
} from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { type BalancerOptions, balancerTable, type WorkerOptions, workerTable } from "../options.ts";
import { Assignment } from "./assignment.ts";
import { checkedPolicy } from "./controller.ts";
import { oneQueue } from "./policies.ts";

/** Sends a call to the chosen worker. `signal` is aborted when the caller stops waiting. */
export type Act<Output> = (worker: string, signal: AbortSignal) => Output | Promise<Output>;

/** Balances calls over workers. It stores nothing, and starts each call at most once. */
export interface Balancer extends Disposable {
  /** How many calls wait for a worker. */
  readonly waiting: number;
  /** Adds a worker. The worker's name is passed to the calls, and can be a URL, for instance. Throws `OptionError`. */
  join(worker: string, options?: WorkerOptions): void;
  /** Removes a worker. Its running calls continue, and its waiting calls go to other workers. */
  leave(worker: string): void;
  /** Reports a worker's total number of calls, for workers that also get calls from others. Throws `OptionError`. */
  report(worker: string, load: number): void;
  /**
   * Resolves with the result of `act`, or throws its error. Throws `TimeoutError` after `timeoutMs`, which includes the wait
   * for a worker, and `BusyError` if too many calls wait.
   */
  run<Output>(act: Act<Output>, wait?: Wait): Promise<Output>;
}

interface Call {
  readonly number: number;
  readonly act: Act<unknown>;
  readonly controller: AbortController;
  /** Resolves with the worker. */
  readonly assigned: PromiseWithResolvers<string>;
  hasBegun: boolean;
}

/** Creates a balancer in this process. Several balancers can share workers; each decides independently. */
export function createBalancer(
  host: Pick<Host, "clock" | "random" | "warn">,
  options: BalancerOptions = {},
): Balancer & Closable {
  requireHost("createBalancer", host);
  return closable(new AssigningBalancer(host, options));
}

class AssigningBalancer implements Balancer {
  readonly #assignment: Assignment<Call>;
  readonly #answers: Waiting<unknown>;
  readonly #calls: Map<number, Call> = new Map();
  readonly #waitingMax: number;
  #last = 0;
  #isClosed = false;

  constructor(host: Pick<Host, "clock" | "random" | "warn">, options: BalancerOptions) {
    const { clock, random } = host;
    const given = { ...options, policy: options.policy ?? oneQueue() };
    const { policy, waitingMax } = chooseOptions("createBalancer", given, balancerTable);
    this.#waitingMax = waitingMax;
    this.#answers = new Waiting(clock);
    const checked = checkedPolicy(policy, (what) =>
      host.warn(`Any free worker takes the next call, as ${what}`),
    );
    this.#assignment = new Assignment(checked, random.fork("balancer"), (call, worker) => {
      call.hasBegun = true;
      call.assigned.resolve(worker);
    });
  }

  get waiting(): number {
    return this.#assignment.waiting;
  }

  join(worker: string, options: WorkerOptions = {}): void {
    if (typeof worker !== "string" || worker === "")
      throw new OptionError(`A worker's name must be a string, such as its URL, not ${String(worker)}.`);
    this.#assignment.join(worker, chooseOptions("join", options, workerTable));
  }

  leave(worker: string): void {
    this.#assignment.leave(worker);
  }

  report(worker: string, load: number): void {
    if (!(Number.isFinite(load) && load >= 0))
      throw new OptionError(`load must be a number of calls from 0, not ${String(load)}.`);
    this.#assignment.report(worker, load);
  }

  async run<Output>(act: Act<Output>, wait: Wait = {}): Promise<Output> {
    if (typeof act !== "function")
      throw new OptionError(`run needs a function that calls a worker, not ${String(act)}.`);
    wait.signal?.throwIfAborted();
    if (this.#isClosed) throw new StoppedError("The balancer was closed.");
    if (this.waiting >= this.#waitingMax)
      throw new BusyError(
        `${this.#waitingMax} calls wait for a worker: add workers, or try again later. This call was not started.`,
      );
    const call: Call = {
      number: ++this.#last,
      act,
      controller: new AbortController(),
      assigned: Promise.withResolvers(),
      hasBegun: false,
    };
    // `act` runs in this caller's context, and not inside the call that has made room for it.
    void call.assigned.promise.then((worker) => this.#do(call, worker));
    this.#calls.set(call.number, call);
    const { timeoutMs = Number.POSITIVE_INFINITY } = wait;
    const answer = this.#answers.wait(call.number, wait, timeoutMs, {
      timedOut: () => {
        const error = new TimeoutError(
          `${call.hasBegun ? "The worker has not answered" : "No worker was free"} within ${timeoutMs} ms.`,
          { mayCommit: call.hasBegun },
        );
        this.#drop(call, error);
        return error;
      },
      aborted: () => this.#drop(call, wait.signal?.reason),
    });
    this.#assignment.add(call);
    return (await answer) as Output;
  }

  /** The caller has stopped waiting. If the call has started, the worker is busy with it until `act` ends. */
  #drop(call: Call, reason: unknown): void {
    this.#calls.delete(call.number);
    if (!call.hasBegun) this.#assignment.remove(call);
    withoutContext(() => call.controller.abort(reason));
  }

  async #do(call: Call, worker: string): Promise<void> {
    const { number, act, controller } = call;
    try {
      controller.signal.throwIfAborted();
      this.#answers.answer(number, await act(worker, controller.signal));
    } catch (error) {
      this.#answers.refuse(number, error as Error);
    } finally {
      this.#calls.delete(number);
      this.#assignment.done(call, worker);
    }
  }

  /** Ends all waits, and aborts the signals of running calls. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const call of [...this.#calls.values()]) {
      const error = new StoppedError("The balancer was closed.", { mayCommit: call.hasBegun });
      this.#drop(call, error);
      this.#answers.refuse(call.number, error);
    }
  }
}
