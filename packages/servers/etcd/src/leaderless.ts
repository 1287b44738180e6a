import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import * as errors from "./etcd-errors.ts";

/** etcd's default election timeout. */
const checkMs = 1_000;
/** An ordinary election must not end streams, because clients need much longer to open them again. */
const checksMax = 3;
/** How long a new call waits for an election, and how often it looks for the result. */
const electionMs = 2_000;
const pollMs = 25;

/** Ends the streams that require a leader when this member has had none for some seconds. Their clients then try another member. */
export class LeaderlessTimer {
  readonly #clock: Clock;
  readonly #hasLeader: () => boolean;
  readonly #streams: Set<() => void> = new Set();
  #cancel: (() => void) | undefined;
  /** When a call was last rejected. */
  #rejectedAt: number = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, hasLeader: () => boolean) {
    this.#clock = clock;
    this.#hasLeader = hasLeader;
  }

  /**
   * Returns a promise if there is no leader, which rejects unless one is elected soon. The clients of a failed leader reconnect
   * at once, during the election, and kube-apiserver lists everything again if its watch is rejected.
   */
  waitForLeader(): Promise<void> | undefined {
    return this.#hasLeader() ? undefined : this.#wait();
  }

  async #wait(): Promise<void> {
    const now = this.#clock.now();
    // During a longer outage, calls are rejected at once.
    const deadline = now - this.#rejectedAt < electionMs ? now : now + electionMs;
    while (this.#clock.now() < deadline) {
      await sleep(this.#clock, pollMs);
      if (this.#hasLeader()) return;
    }
    this.#rejectedAt = this.#clock.now();
    throw errors.noLeader();
  }

  /** Calls `end` if the leader is lost before the result is disposed of. */
  add(end: () => void): Disposable {
    this.#streams.add(end);
    if (this.#cancel === undefined) this.#schedule(0);
    return {
      [Symbol.dispose]: () => {
        this.#streams.delete(end);
        if (this.#streams.size > 0) return;
        this.#cancel?.();
        this.#cancel = undefined;
      },
    };
  }

  #schedule(failed: number): void {
    this.#cancel = this.#clock.wake(this.#clock.now() + checkMs, () => {
      const count = this.#hasLeader() ? 0 : failed + 1;
      this.#schedule(count);
      if (count >= checksMax) for (const end of [...this.#streams]) end();
    });
  }
}
