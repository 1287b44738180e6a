import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { nounOf } from "../nouns.ts";

/** How long a handler may take to stop after its attempt has ended, before it is reported. */
const graceMs = 5_000;
/** Only time tells a hung handler from a slow one. It counts as hung after this many further time limits. */
const patienceFactor = 10;
const patienceMsMin = 10_000;
/** Without a known time limit, the handler's running time takes its place, but at least this time. */
const assumedHoldMsMin = 60_000;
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
  readonly startedAt: number;
  readonly isClosing: () => boolean;
  cancelGrace?: Cancel;
  isAbandoned?: true;
}

/**
 * The handlers that run in this process. A handler that ignores its signal cannot be stopped. It keeps its slot while it may
 * only be slow. A hung handler would stop its worker, so it is _abandoned_ in the end: it runs on, but is no longer counted.
 */
export class Handlers {
  readonly #host: Pick<Host, "clock" | "warn">;
  readonly #holdMsOf: (queue: string) => number;
  /** The latest handler of each message. */
  readonly #running: Map<number, Running> = new Map();
  readonly #inGrace: Set<Running> = new Set();
  /** The handlers that have outlasted the grace period, with or without a slot. */
  readonly #lingering: Set<Running> = new Set();
  /** The kinds and queues of the warnings since `#warnedAt`. */
  readonly #warned: Set<string> = new Set();
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** The message of each abandoned handler that still runs. */
  readonly #abandoned: number[] = [];

  /** `holdMsOf` returns 0 for a queue without a known time limit. */
  constructor(host: Pick<Host, "clock" | "warn">, holdMsOf: (queue: string) => number) {
    this.#host = host;
    this.#holdMsOf = holdMsOf;
  }

  get lingering(): number {
    return this.#lingering.size;
  }

  /** Resolves when `work` has ended, or has been abandoned. `work` must not reject. */
  track(attempt: Attempt, work: Promise<void>, isClosing: () => boolean): Promise<void> {
    const earlier = this.#running.get(attempt.id);
    if (earlier) this.abandon(earlier.attempt);
    return new Promise((free) => {
      const running: Running = { attempt, free, isClosing, startedAt: this.#host.clock.now() };
      this.#running.set(attempt.id, running);
      void work.then(() => {
        this.forget(attempt);
        if (this.#inGrace.delete(running)) running.cancelGrace!();
        this.#lingering.delete(running);
        if (running.isAbandoned) this.#abandoned.splice(this.#abandoned.indexOf(attempt.id), 1);
        free();
      });
    });
  }

  /** Abandons the handler of an attempt if it turns out to hang. Its time is over in `afterMs`. */
  abandon(attempt: Attempt, afterMs = 0): void {
    const running = this.#running.get(attempt.id);
    if (running?.attempt !== attempt || running.cancelGrace) return;
    this.#inGrace.add(running);
    // A retry that hangs too would be due again by the end of its grace, and so overtake the waiting messages.
    const hangsAgain = this.#abandoned.includes(attempt.id);
    const now = this.#host.clock.now();
    const holdMs = this.#holdMsOf(attempt.queue) || Math.max(assumedHoldMsMin, now - running.startedAt);
    const patienceMs = hangsAgain ? 0 : Math.max(patienceMsMin, patienceFactor * holdMs);
    this.#checkAfter(running, afterMs + Math.min(graceMs, patienceMs), now + afterMs + patienceMs);
  }

  /** Must be called for an attempt that is interrupted. Its worker closes, and needs no slot. */
  forget(attempt: Attempt): void {
    if (this.#running.get(attempt.id)?.attempt === attempt) this.#running.delete(attempt.id);
  }

  #checkAfter(running: Running, ms: number, hungAt: number): void {
    const { clock } = this.#host;
    running.cancelGrace = clock.wake(clock.now() + ms, () => this.#check(running, hungAt));
  }

  #check(running: Running, hungAt: number): void {
    const { attempt } = running;
    const leftMs = Math.round(hungAt - this.#host.clock.now());
    this.#lingering.add(running);
    // A closing worker starts no other handler, and the output of this one is discarded anyway.
    if (leftMs > 0 && !running.isClosing()) {
      this.#warn(attempt, "slow", `It keeps its slot for up to ${Math.ceil(leftMs / 1_000)} more seconds.`);
      return this.#checkAfter(running, Math.min(graceMs, leftMs), hungAt);
    }
    if (this.#abandoned.length >= abandonedMax) {
      this.#warn(
        attempt,
        "full",
        `It keeps its slot, because ${abandonedMax} such handlers still run. Restart this process.`,
      );
      return this.#checkAfter(running, warnEveryMs, hungAt);
    }
    this.#inGrace.delete(running);
    this.forget(attempt);
    running.isAbandoned = true;
    this.#abandoned.push(attempt.id);
    this.#warn(
      attempt,
      "abandoned",
      `It is abandoned, and no longer counts against concurrency, so further handlers exceed that limit. Abandoned handlers in this process: ${this.#abandoned.length}.`,
    );
    running.free();
  }

  #warn(attempt: Attempt, kind: "slow" | "full" | "abandoned", consequence: string): void {
    const { id, queue } = attempt;
    const now = this.#host.clock.now();
    if (now >= this.#warnedAt + warnEveryMs) {
      this.#warnedAt = now;
      this.#warned.clear();
    }
    const key = `${kind} ${queue}`;
    if (this.#warned.has(key)) return;
    this.#warned.add(key);
    this.#host.warn(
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
