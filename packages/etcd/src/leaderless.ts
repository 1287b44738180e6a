import type { Clock } from "@coterie/host";

/** etcd's default election timeout. */
const checkMs = 1_000;
/** An ordinary election must not end streams, because clients need much longer to open them again. */
const checksMax = 3;

/** Ends the streams that require a leader when this member has had none for some seconds. Their clients then try another member. */
export class LeaderlessTimer {
  readonly #clock: Clock;
  readonly #hasLeader: () => boolean;
  readonly #streams: Set<() => void> = new Set();
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, hasLeader: () => boolean) {
    this.#clock = clock;
    this.#hasLeader = hasLeader;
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
