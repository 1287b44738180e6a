import { setTimeout as sleep } from "node:timers/promises";

const pauseMs = 200;

export const anyOf = <T>(items: readonly T[]): T => items[Math.floor(Math.random() * items.length)]!;

/** Repeats each kind of work until it is stopped. A kind ends at its first error, which `check` and `stop` then throw. */
export class Load {
  readonly #kinds: readonly (() => Promise<unknown>)[];
  #loops: Promise<void>[] = [];
  #isRunning = false;
  #error: unknown;

  constructor(kinds: readonly (() => Promise<unknown>)[]) {
    this.#kinds = kinds;
  }

  start(): void {
    this.#isRunning = true;
    this.#loops = this.#kinds.map(async (work) => {
      try {
        for (; this.#isRunning; await sleep(pauseMs)) await work();
      } catch (error) {
        this.#error ??= error;
      }
    });
  }

  check(): void {
    if (this.#error) throw new Error("A call of the load has failed.", { cause: this.#error });
  }

  /** Begins no more work. */
  cancel(): void {
    this.#isRunning = false;
  }

  /** Resolves once each call has its outcome. */
  async stop(): Promise<void> {
    this.cancel();
    await Promise.all(this.#loops);
    this.check();
  }
}
