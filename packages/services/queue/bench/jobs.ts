import { type Figures, load } from "@coterie/bench";

/** What a job says: its number, and a hundred bytes. */
export interface Job {
  readonly n: number;
  readonly text: string;
}

const text = "x".repeat(100);

/** Puts jobs, each of which counts as done once it is confirmed and a worker has had it. */
export class Jobs {
  readonly #waiting: Map<number, () => void> = new Map();
  #last = 0;

  async one(put: (job: Job) => Promise<unknown>): Promise<void> {
    const n = ++this.#last;
    const had = new Promise<void>((resolve) => this.#waiting.set(n, resolve));
    await Promise.all([put({ n, text }), had]);
  }

  load(inFlight: number, durationMs: number, put: (job: Job) => Promise<unknown>): Promise<Figures> {
    return load(inFlight, durationMs, () => this.one(put));
  }

  /** To be called by the worker. */
  had({ n }: Job): void {
    this.#waiting.get(n)?.();
    this.#waiting.delete(n);
  }
}
