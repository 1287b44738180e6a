import {
  type Driver,
  type DrivingHost,
  drive,
  guarded,
  type LateAnswers,
  type MetricsDescription,
  sleep,
  Waiting,
} from "@coterie/node-kit";
import { type Chosen, OptionError } from "@coterie/options";
import type { Channel, Wait } from "@coterie/ports";
import type { Awaited } from "../core/deadlock-detector.ts";
import type { Wanted } from "../core/matching.ts";
import { MpiCore, type OwnEffect, type Received, type Receiving, type Sending } from "../core/mpi-core.ts";
import type { Run } from "../core/pairing.ts";
import { DeadlockError, UnfinishedError } from "../errors.ts";
import type { Frame } from "../gen/mpi.ts";
import type { CommunicatorOptions } from "../options.ts";

/** Called when an operation is complete. A receive also gets its message. */
export type Completed = (message: Received | undefined) => void;

export interface ProcessTransport {
  readonly channel: Channel<Frame>;
  /** See `MpiCoreOptions`. */
  readonly isReliable: boolean;
  readonly lateAnswers?: LateAnswers;
  readonly run?: Run;
}

/** A caller that waits for a message without receiving it. */
interface Prober {
  readonly wanted: Wanted;
  readonly number: number;
}

/** Limit of the interval at which a process that ends checks for confirmations. */
const checkEveryMsMax = 50;

const description: MetricsDescription = {
  prefix: "mpi",
  gauges: {
    waiting: "Calls of this rank that are waiting.",
  },
  counters: {},
};

/** This process, shared by all its communicators: drives the core and tracks pending operations. */
export class Process implements AsyncDisposable {
  readonly rank: number;
  readonly #host: DrivingHost;
  readonly #core: MpiCore;
  readonly #driver: Driver;
  readonly #completions: Map<number, Completed> = new Map();
  readonly #waiting: Waiting<void>;
  readonly #probers: Set<Prober> = new Set();
  #looks = 0;
  #leaving: Promise<void> | undefined;
  /** By operation: the ids of the calls that wait for it. Each call has its own timeout and signal. */
  readonly #callers: Map<number, Set<number>> = new Map();
  #calls = 0;
  #wasStuck = false;
  /** Whether a call has timed out or was aborted. */
  #hasGivenUp = false;
  /** Set if the processes disagree about their ranks. */
  #mismatch: OptionError | undefined;

  constructor(
    host: DrivingHost,
    rank: number,
    settings: Chosen<CommunicatorOptions>,
    transport: ProcessTransport,
  ) {
    const { channel, isReliable, lateAnswers, run } = transport;
    this.#host = host;
    this.rank = rank;
    this.#waiting = new Waiting(host.clock);
    this.#core = new MpiCore({ ...settings, rank, isReliable, lateAnswers, run });
    this.#driver = drive<Frame, never, OwnEffect>(host, {
      name: `mpi:${settings.name}`,
      core: this.#core,
      channel,
      persist: async () => {},
      perform: (effect) => this.#perform(effect),
      metrics: () => ({ waiting: this.#waiting.size }),
      description: { ...description, label: ["mpi", settings.name] },
      stopped: (error) => this.#waiting.refuseAll(() => error),
    });
    if (run) this.#driver.touch();
  }

  #perform(effect: OwnEffect): void {
    if (effect.type === "arrived") this.#checkProbers();
    else if (effect.type === "stuck") {
      this.#wasStuck = true;
      for (const number of effect.operations) this.refuse(number, new DeadlockError(effect.why));
    } else if (effect.type === "different") {
      this.#mismatch = new OptionError(
        `${effect.node} has another list of nodes. Close the communicator in all processes, and create it again with the same nodes in the same order.`,
      );
      for (const number of this.#callers.keys()) this.refuse(number, this.#mismatch);
    } else {
      const completed = this.#completions.get(effect.number);
      this.#completions.delete(effect.number);
      guarded("An operation of MPI", () => completed?.("message" in effect ? effect.message : undefined));
      this.#end(effect.number);
    }
  }

  #end(number: number): void {
    for (const id of this.#endWait(number)) this.#waiting.answer(id, undefined);
  }

  refuse(number: number, error: Error): void {
    for (const id of this.#endWait(number)) this.#waiting.refuse(id, error);
  }

  /** Returns the calls that have waited for the operation. */
  #endWait(number: number): Iterable<number> {
    const callers = this.#callers.get(number) ?? [];
    this.#callers.delete(number);
    this.#core.waits.end(number);
    return callers;
  }

  send(sending: Sending, completed: Completed): number {
    return this.#start((now) => this.#core.send(sending, now), completed);
  }

  post(receiving: Receiving, completed: Completed): number {
    return this.#start((now) => this.#core.post(receiving, now), completed);
  }

  #demandUsable(): void {
    this.#driver.demandRunning();
    if (this.#mismatch) throw this.#mismatch;
  }

  #start(operation: (now: number) => number, completed: Completed): number {
    this.#demandUsable();
    const number = operation(this.#host.clock.now());
    this.#completions.set(number, completed);
    this.#driver.touch();
    return number;
  }

  cancel(number: number): boolean {
    if (!this.#core.cancel(number)) return false;
    this.#completions.delete(number);
    return true;
  }

  async wait(number: number, awaited: Awaited, wait: Wait = {}): Promise<void> {
    this.#demandUsable();
    const callers = this.#callers.get(number) ?? new Set<number>();
    if (callers.size === 0) this.#core.waits.begin(number, awaited, this.#host.clock.now());
    const id = ++this.#calls;
    this.#callers.set(number, callers.add(id));
    this.#driver.touch();
    const leave = (): void => {
      this.#hasGivenUp = true;
      callers.delete(id);
      if (callers.size === 0) this.#endWait(number);
    };
    return this.#waiting.wait(id, wait, wait.timeoutMs ?? Number.POSITIVE_INFINITY, {
      timedOut: (_, timeoutMs) => {
        leave();
        return new UnfinishedError(timeoutMs);
      },
      aborted: leave,
    });
  }

  look(wanted: Wanted): Omit<Received, "payload"> | undefined {
    return this.#core.look(wanted);
  }

  async waitForMessage(wanted: Wanted, awaited: Awaited, wait?: Wait): Promise<void> {
    const prober = { wanted, number: -++this.#looks };
    this.#probers.add(prober);
    try {
      await this.wait(prober.number, awaited, wait);
    } finally {
      this.#probers.delete(prober);
    }
  }

  #checkProbers(): void {
    for (const { wanted, number } of this.#probers) if (this.#core.look(wanted)) this.#end(number);
  }

  /** FINALIZE: resolves when the other processes have confirmed this run and its completed sends, have ended, or are lost. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#leaving ??= this.#leave();
    return this.#leaving;
  }

  async #leave(): Promise<void> {
    const { clock, failed } = this.#host;
    // An error from here would hide the one that has interrupted the program.
    const isInterrupted = this.#wasStuck || this.#callers.size > 0;
    const what = (): string => "to receive a buffered message";
    const buffered = this.#core.buffered.filter(({ to }) => to !== this.rank);
    await Promise.allSettled(buffered.map(({ number, to }) => this.wait(number, { ranks: [to], what })));
    const since = clock.now();
    for (
      let ms = 1;
      !failed.aborted && this.#core.mayRepeat(since, clock.now(), isInterrupted || this.#hasGivenUp);
      ms = Math.min(2 * ms, checkEveryMsMax)
    )
      await sleep(clock, ms);
    this.#core.leave();
    this.#driver.touch();
    await undefined;
    this.#driver[Symbol.dispose]();
    // Such a process would join the next run.
    const { unreached } = this.#core;
    if (unreached.length > 0 && !isInterrupted && !failed.aborted)
      throw new DeadlockError(
        `the messages for ${unreached.join(" and ")} are lost, because their receiver has not started or cannot be reached. Repeat the run, or raise silenceMs`,
      );
  }
}
