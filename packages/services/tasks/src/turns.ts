import type { Clock } from "@coterie/ports";

/** A turn ends early if its steps have taken this long. */
const turnMs = 10;

/** Spreads a burst of work over several turns of the event loop. */
export class Turns {
  readonly #clock: Clock;
  readonly #stepsMax: number;
  readonly #waiting: (() => void)[] = [];
  #steps = 0;
  #isCounting = false;
  #beganAt = 0;

  /** `stepsMax`: the steps of one turn. */
  constructor(clock: Clock, stepsMax: number) {
    this.#clock = clock;
    this.#stepsMax = stepsMax;
  }

  /** Returns a promise if the next step must wait. */
  take(): Promise<void> | undefined {
    if (!this.#isCounting) this.#endTurnLater();
    else if (this.#clock.now() - this.#beganAt > turnMs) this.#steps = this.#stepsMax;
    if (this.#steps++ < this.#stepsMax) return undefined;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #endTurnLater(): void {
    this.#isCounting = true;
    this.#beganAt = this.#clock.now();
    this.#clock.wake(this.#beganAt + 1, () => {
      const next = this.#waiting.splice(0, this.#stepsMax);
      this.#steps = next.length;
      this.#isCounting = false;
      if (next.length > 0) this.#endTurnLater();
      for (const resolve of next) resolve();
    });
  }
}

/** Returns a function that resolves with a run of `act` that starts after the call. Callers share the runs, which never overlap. */
export function shared(act: () => Promise<void>): () => Promise<void> {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<void> | undefined;
  return () => {
    next ??= running.then(() => {
      next = undefined;
      const run = act();
      running = run.catch(() => {});
      return run;
    });
    return next;
  };
}
