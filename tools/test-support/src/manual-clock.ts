/** Lets everything run that does not wait for time. */
export const idle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A clock that the test advances. */
export class ManualClock {
  time: number;
  readonly alarms: Set<{ readonly at: number; readonly act: () => void }> = new Set();
  readonly now = (): number => this.time;
  readonly wall = (): number => this.time;

  constructor(time = 0) {
    this.time = time;
  }

  wake(at: number, act: () => void): () => void {
    const alarm = { at, act };
    this.alarms.add(alarm);
    return () => void this.alarms.delete(alarm);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.wake(this.time + ms, resolve));
  }

  /** Advances from alarm to alarm. */
  async pass(ms: number): Promise<void> {
    const end = this.time + ms;
    for (;;) {
      await idle();
      const [next] = [...this.alarms].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
      if (next === undefined) break;
      this.time = Math.max(this.time, next.at);
      this.alarms.delete(next);
      next.act();
    }
    this.time = Math.max(this.time, end);
  }

  /** Lets time pass until a call has ended, and returns the call. */
  async until<Value>(call: Promise<Value>): Promise<Value> {
    let hasEnded = false;
    const end = (): boolean => (hasEnded = true);
    call.then(end, end);
    await this.pass(0);
    for (let ms = 0; !hasEnded; ms += 50) {
      if (ms > 60_000) throw new Error("The call does not end.");
      await this.pass(50);
    }
    return call;
  }
}
