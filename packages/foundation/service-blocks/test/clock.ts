import type { Cancel, Clock } from "@coterie/host";

/** A clock that the test advances. */
export class TestClock implements Clock {
  #now = 0;
  #alarms: { readonly at: number; readonly act: () => void }[] = [];

  now(): number {
    return this.#now;
  }

  wall(): number {
    return this.#now;
  }

  wake(at: number, act: () => void): Cancel {
    const alarm = { at, act };
    this.#alarms.push(alarm);
    return () => {
      this.#alarms = this.#alarms.filter((one) => one !== alarm);
    };
  }

  get alarms(): number {
    return this.#alarms.length;
  }

  /** Advances time from alarm to alarm, and waits for the work that each one starts. */
  async pass(ms: number): Promise<void> {
    const end = this.#now + ms;
    for (;;) {
      await new Promise(setImmediate);
      const [next] = this.#alarms.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
      if (next === undefined) break;
      this.#now = Math.max(this.#now, next.at);
      this.#alarms = this.#alarms.filter((one) => one !== next);
      next.act();
    }
    this.#now = end;
  }
}
