import { type Bench, untilQuiet } from "@coterie/bench";
import type { Checkout } from "./checkout.ts";
import type { System } from "./contenders.ts";
import { Deployment, type Setup } from "./coterie.ts";
import type { Kind } from "./process.ts";

export interface RunOptions {
  readonly ours: Checkout;
  readonly against: Checkout | undefined;
  readonly rounds: number;
  readonly isQuick: boolean;
}

/** What the parts of one run share. */
export class Run implements RunOptions, AsyncDisposable {
  readonly bench: Bench;
  readonly ours: Checkout;
  readonly against: Checkout | undefined;
  readonly rounds: number;
  readonly isQuick: boolean;
  /** How long the callers stay at one node. */
  readonly turnMs: number;
  readonly #deployments: Map<string, Deployment> = new Map();
  readonly #used: Set<Deployment> = new Set();
  readonly #waits = { all: 0, inVain: 0 };

  constructor(bench: Bench, { ours, against, rounds, isQuick }: RunOptions) {
    this.bench = bench;
    this.ours = ours;
    this.against = against;
    this.rounds = rounds;
    this.isQuick = isQuick;
    this.turnMs = isQuick ? 50 : 400;
  }

  /** Notes a failure, so that the run can continue. Resolves with whether `act` has succeeded. */
  async attempt(what: string, act: () => Promise<void>): Promise<boolean> {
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

  /** Reuses the cluster of the previous part, whose code is compiled and whose history is full. */
  async coterie(checkout: Checkout, setup: Setup, size: 1 | 3, kind: Kind): Promise<System> {
    const key = `${checkout === this.ours} ${setup} ${size}`;
    const kept = this.#deployments.get(key);
    const deployment = kept?.isRunning ? kept : await Deployment.start(checkout, setup, size);
    this.#deployments.set(key, deployment);
    if (kept !== deployment) await kept?.[Symbol.asyncDispose]();
    if (!this.isQuick && ["put", "object", "workflow"].includes(kind)) await deployment.fillHistory();
    await deployment.open(kind);
    this.#used.add(deployment);
    return {
      pids: deployment.pids,
      turn: (node, load) => deployment.turn(node, load),
      [Symbol.asyncDispose]: async () => void this.#used.delete(deployment),
    };
  }

  /** Stops the clusters that the current part does not need. */
  async stopUnused(): Promise<void> {
    for (const [key, deployment] of this.#deployments) {
      if (this.#used.has(deployment)) continue;
      this.#deployments.delete(key);
      await deployment[Symbol.asyncDispose]();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopUnused();
    this.bench.note(
      `The machine was still busy before ${this.#waits.inVain} of ${this.#waits.all} measurements.`,
    );
  }
}
