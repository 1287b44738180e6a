import type { Cancel, Clock } from "@coterie/ports";

/** Shorter than the time after which a caller sends a probe. */
const holdMsMax = 400;
const countMax = 16;

/** The calls of `runs.result` that wait for a working run. If the run ends soon, they need no subscription and no read. */
export class EndWaiters<Job extends { readonly deadline: number }> {
  readonly #clock: Clock;
  readonly #release: (job: Job) => void;
  readonly #jobs: Map<Job, Cancel> = new Map();

  constructor(clock: Clock, release: (job: Job) => void) {
    this.#clock = clock;
    this.#release = release;
  }

  /** Keeps a job for a short time. Returns false if there is no room. */
  hold(job: Job): boolean {
    if (this.#jobs.size >= countMax) return false;
    const now = this.#clock.now();
    const until = now + Math.min(holdMsMax, (job.deadline - now) / 2);
    this.#jobs.set(
      job,
      this.#clock.wake(until, () => this.#jobs.delete(job) && this.#release(job)),
    );
    return true;
  }

  /** Returns the number of the jobs. */
  releaseAll(): number {
    const all = [...this.#jobs];
    this.#jobs.clear();
    for (const [job, cancel] of all) {
      cancel();
      this.#release(job);
    }
    return all.length;
  }
}
