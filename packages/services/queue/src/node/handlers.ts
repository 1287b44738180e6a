import type { Cancel, Host } from "@coterie/host";
import { nounOf } from "./nouns.ts";

/** How long a handler may take to stop after its attempt has ended. */
const graceMs = 5_000;
/** Abandoned handlers keep their memory. Beyond this number, they keep their slots too. */
const abandonedMax = 1_000;
const warnEveryMs = 60_000;

interface Attempt {
  readonly id: number;
  readonly queue: string;
  readonly body?: unknown;
}

interface Running {
  readonly attempt: Attempt;
  readonly free: () => void;
  cancelGrace?: Cancel;
  isAbandoned?: true;
}

/**
 * The handlers that run in this process. A handler that ignores its signal cannot be stopped, and each retry of its message would
 * take another slot of the worker. So such a handler is _abandoned_: it runs on, but its worker no longer counts it.
 */
export class Handlers {
  readonly #host: Pick<Host, "clock" | "warn">;
  /** The latest handler of each message. */
  readonly #running: Map<number, Running> = new Map();
  readonly #inGrace: Set<Running> = new Set();
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** The message of each abandoned handler that still runs. */
  readonly #abandoned: number[] = [];

  constructor(host: Pick<Host, "clock" | "warn">) {
    this.#host = host;
  }

  get abandoned(): number {
    return this.#abandoned.length;
  }

  /** Resolves when `work` has ended, or has been abandoned. `work` must not reject. */
  track(attempt: Attempt, work: Promise<void>): Promise<void> {
    const earlier = this.#running.get(attempt.id);
    if (earlier) this.abandon(earlier.attempt);
    return new Promise((free) => {
      const running: Running = { attempt, free };
      this.#running.set(attempt.id, running);
      void work.then(() => {
        this.forget(attempt);
        if (this.#inGrace.delete(running)) running.cancelGrace!();
        if (running.isAbandoned) this.#abandoned.splice(this.#abandoned.indexOf(attempt.id), 1);
        free();
      });
    });
  }

  /** Abandons the handler of an attempt, unless it ends within `afterMs` and the grace period. */
  abandon(attempt: Attempt, afterMs = 0): void {
    const running = this.#running.get(attempt.id);
    if (running?.attempt !== attempt || running.cancelGrace) return;
    this.#inGrace.add(running);
    // A retry that hangs too would be due again by the end of its grace, and so overtake the waiting messages.
    const hangsAgain = this.#abandoned.includes(attempt.id);
    this.#freeAfter(running, afterMs + (hangsAgain ? 0 : graceMs));
  }

  /** Must be called for an attempt that is interrupted. Its worker closes, and needs no slot. */
  forget(attempt: Attempt): void {
    if (this.#running.get(attempt.id)?.attempt === attempt) this.#running.delete(attempt.id);
  }

  #freeAfter(running: Running, ms: number): void {
    const { clock } = this.#host;
    const { attempt } = running;
    running.cancelGrace = clock.wake(clock.now() + ms, () => {
      if (this.abandoned >= abandonedMax) {
        this.#warn(
          attempt,
          `It keeps its slot, because ${abandonedMax} such handlers still run. Restart this process.`,
        );
        return this.#freeAfter(running, warnEveryMs);
      }
      this.#inGrace.delete(running);
      this.forget(attempt);
      running.isAbandoned = true;
      this.#abandoned.push(attempt.id);
      this.#warn(
        attempt,
        `It is abandoned, and no longer counts against concurrency. Abandoned handlers in this process: ${this.abandoned}.`,
      );
      running.free();
    });
  }

  #warn(attempt: Attempt, consequence: string): void {
    const { id, queue } = attempt;
    const now = this.#host.clock.now();
    if (now < this.#warnedAt + warnEveryMs) return;
    this.#warnedAt = now;
    this.#host.warn?.(
      `The handler of ${queue} still runs, although its attempt at ${nounOf(attempt)} ${id} has ended. ${consequence} Pass the handler's signal to everything that it awaits.`,
      { queue, id },
    );
  }

  close(): void {
    for (const { cancelGrace } of this.#inGrace) cancelGrace!();
    this.#inGrace.clear();
    this.#running.clear();
  }
}
