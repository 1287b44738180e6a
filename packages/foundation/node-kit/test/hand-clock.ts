/** Waits until everything that needs no timer has happened. */
export const idle = () => new Promise((resolve) => setImmediate(resolve));

/** A clock that the test advances. Promises settle between two wake-ups. */
export class HandClock {
  time = 1_000_000;
  wakes = new Set();
  now = () => this.time;
  wall = () => this.time;

  wake(at, act) {
    const wake = { at, act };
    this.wakes.add(wake);
    return () => void this.wakes.delete(wake);
  }

  sleep(ms) {
    return new Promise((resolve) => this.wake(this.time + ms, resolve));
  }

  async pass(ms) {
    const until = this.time + ms;
    for (;;) {
      await idle();
      const [due] = [...this.wakes].filter(({ at }) => at <= until).sort((a, b) => a.at - b.at);
      if (due === undefined) break;
      this.wakes.delete(due);
      this.time = Math.max(this.time, due.at);
      due.act();
    }
    this.time = until;
  }
}

/** Follows a promise. `is` is "pending", "done" or the name of the error. */
export function outcomeOf(promise) {
  const outcome = { is: "pending" };
  promise.then(
    (value) => Object.assign(outcome, { is: "done", value }),
    (error) => Object.assign(outcome, { is: error.name, error }),
  );
  return outcome;
}
