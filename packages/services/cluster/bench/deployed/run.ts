import { type Bench, untilQuiet } from "@coterie/bench";
import type { Checkout } from "./checkout.ts";
import type { System } from "./contenders.ts";

export interface RunOptions {
  readonly ours: Checkout;
  readonly against: Checkout | undefined;
  readonly rounds: number;
  readonly isQuick: boolean;
  readonly isShort: boolean;
}

export interface Entrant {
  /** The name of its column. The entrant `ours` is compared with the peers. */
  readonly name: string;
  /** Entrants with the same key are the same running system. */
  readonly key: string;
  readonly isPeer?: boolean;
  /** Resolves with undefined if the system is not installed. */
  start(): Promise<System | undefined>;
}

/** One measurement of a part. */
export interface Step {
  /** The systems that it shares with other steps. */
  readonly entrants: readonly Entrant[];
  measure(): Promise<void>;
}

/** A system that stays for later steps, which then need not warm it up again. */
export interface Started {
  readonly system: System;
  /** The loads for which it has warmed up. */
  readonly warmFor: Set<string>;
}

/** What the parts of one run share. */
export class Run implements RunOptions, AsyncDisposable {
  readonly bench: Bench;
  readonly ours: Checkout;
  readonly against: Checkout | undefined;
  readonly rounds: number;
  readonly isQuick: boolean;
  readonly isShort: boolean;
  /** How long the callers stay at one node. */
  readonly turnMs: number;
  readonly #started: Map<string, Started> = new Map();
  readonly #waits = { all: 0, inVain: 0 };

  constructor(bench: Bench, { ours, against, rounds, isQuick, isShort }: RunOptions) {
    this.bench = bench;
    this.ours = ours;
    this.against = against;
    this.rounds = rounds;
    this.isQuick = isQuick;
    this.isShort = isShort;
    this.turnMs = isQuick ? 50 : 400;
  }

  /** Notes a failure, so that the run can continue. Resolves with whether `act` has succeeded. */
  async attempt(what: string, act: () => Promise<unknown>): Promise<boolean> {
    try {
      await act();
      return true;
    } catch (error) {
      this.bench.note(`FAILED: ${what}: ${String(error)}`);
      process.exitCode = 1;
      return false;
    }
  }

  /** Waits until all systems are idle. */
  async settle(timeoutMs: number = 500): Promise<void> {
    this.#waits.all++;
    if (!(await untilQuiet(this.isQuick ? 100 : timeoutMs))) this.#waits.inVain++;
  }

  /** Reuses the system of an earlier step. Resolves with undefined if the system is not installed. */
  async start({ key, start }: Entrant): Promise<Started | undefined> {
    const system = this.#started.has(key) ? undefined : await start();
    if (system) this.#started.set(key, { system, warmFor: new Set() });
    return this.#started.get(key);
  }

  async stop(key: string): Promise<void> {
    const started = this.#started.get(key);
    this.#started.delete(key);
    await this.attempt(`stopping ${key}`, async () => await started?.system[Symbol.asyncDispose]());
  }

  /** Stops the systems that none of these steps needs. */
  async keepFor(steps: readonly Step[]): Promise<void> {
    const needed = new Set(steps.flatMap(({ entrants }) => entrants.map(({ key }) => key)));
    for (const key of this.#started.keys()) if (!needed.has(key)) await this.stop(key);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.keepFor([]);
    this.bench.note(
      `The machine was still busy before ${this.#waits.inVain} of ${this.#waits.all} measurements.`,
    );
  }
}
